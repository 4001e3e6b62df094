// The package is TypeScript that tsx compiles on load (docs/decisions/0040). A project's Pulumi.yaml loads this for its own index.ts.
const Module = require("node:module");

const plain = { load: Module._extensions[".js"], resolve: Module._resolveFilename };
require("tsx/cjs");
const tsx = { load: Module._extensions[".js"], resolve: Module._resolveFilename };

// tsx would search every JavaScript file of every package for ES module syntax, which takes a quarter of the program's start.
const hooksFor = (file) => (/\/node_modules\/.*\.c?js$/.test(file ?? "") ? plain : tsx);
Module._extensions[".js"] = (module, file) => hooksFor(file).load(module, file);
Module._resolveFilename = (request, parent, ...rest) =>
  hooksFor(parent?.filename).resolve.call(Module, request, parent, ...rest);

// Node.js's own, which knows the lines from before the compilation.
exports.prepareStackTrace = Error.prepareStackTrace;
