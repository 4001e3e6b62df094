// What a project's member can do, on a lab with one controller, all services and a private CA. The tests run in order.

import "./deployment";
import "./services";
import "./defaults";
import "./actions";
import "./dashboard";
import "./images";
import "./unfinished";
import "./removal";
