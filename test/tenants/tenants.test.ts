// What a project's member can do, on a lab of one host. The tests run in order.

import "./defaults";
import "./images";
import "./unfinished";
import "./services";
