require("./register.js");
const library = require("./index.ts");

// One by one, or an ES module can't import them by name.
exports.OpenStackCloud = library.OpenStackCloud;
exports.withoutTraces = library.withoutTraces;
