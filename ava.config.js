// These take longest, on one core. Started last, they would leave the other cores idle.
const isLong = (file) => /\/(unit\/program|engine\/released)\.test\.ts$/.test(file);

// CommonJS, as the program itself runs: tsx compiles on load, so a test never sees stale output.
module.exports = {
  files: ["test/**/*.test.ts", "toolchain/test/**/*.test.ts"],
  extensions: { ts: "commonjs" },
  nodeArguments: ["--require=tsx/cjs"],
  // AVA's 10 s idle limit reads as a failure on a loaded machine.
  timeout: "5m",
  sortTestFiles: (a, b) => isLong(b) - isLong(a),
};
