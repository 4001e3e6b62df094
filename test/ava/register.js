// Each test file runs in a worker of its own. Plain tsx/cjs would load AVA a second time there.
require("../../components/register.js");
require("./commonjs.js");
require("./lazy-sdk.js");
