// Each test file runs in a worker of its own, which loads the SDK and the program again. This is tsx/cjs, in less than half the time.
const Module = require("node:module");

const plain = { load: Module._extensions[".js"], resolve: Module._resolveFilename };
require("tsx/cjs");
const tsx = { load: Module._extensions[".js"], resolve: Module._resolveFilename };

// tsx would search every JavaScript file of every package for ES module syntax, and would load AVA a second time.
const hooksFor = (file) => (/\/node_modules\/.*\.c?js$/.test(file ?? "") ? plain : tsx);
Module._extensions[".js"] = (module, file) => hooksFor(file).load(module, file);
Module._resolveFilename = (request, parent, ...rest) =>
  hooksFor(parent?.filename).resolve.call(Module, request, parent, ...rest);

require("./commonjs.js");
require("./lazy-sdk.js");
