// What a project's member can do, on a lab with one controller. The tests run in order.

import "./defaults";
import "./images";
import "./unfinished";
import "./services";
