// The package is TypeScript that tsx compiles on load (docs/decisions/0040). A project's Pulumi.yaml loads this for its own index.ts.
require("tsx/cjs");

// Node.js's own, which knows the lines from before the compilation.
exports.prepareStackTrace = Error.prepareStackTrace;
