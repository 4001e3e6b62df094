// Pulumi has put its own in place, which looks for source maps on disk and would name lines of the compiled code.
Error.prepareStackTrace = require("./register.js").prepareStackTrace;
const library = require("./index.ts");

// One by one, or an ES module can't import them by name.
exports.OpenStackCloud = library.OpenStackCloud;
exports.Team = library.Team;
exports.withoutTraces = library.withoutTraces;
