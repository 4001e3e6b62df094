// A plan makes many objects that live for a moment. With more room for them, a worker takes a fifth less time.
require("node:v8").setFlagsFromString("--min-semi-space-size=32");

// These take longest, on one core. Started last, they would leave the other cores idle.
const isLong = (file) =>
  /\/(unit\/(checkers|program)|engine\/released|commands\/(seed|state)|ssh\/(batches|drift|guards))\.test\.ts$/.test(
    file,
  );

// CommonJS, as the program itself runs: tsx compiles on load, so a test never sees stale output.
module.exports = {
  files: ["test/**/*.test.ts", "toolchain/test/**/*.test.ts"],
  extensions: ["ts"],
  nodeArguments: ["register", "time"].map((name) => `--require=${__dirname}/test/ava/${name}.js`),
  // AVA's 10 s idle limit reads as a failure on a loaded machine.
  timeout: "5m",
  sortTestFiles: (a, b) => isLong(b) - isLong(a),
};
