// For tools/scenarios, which names the scenarios and the lab's folder.
const path = require("node:path");

const names = process.env.SCENARIOS.split(" ");
const place = (file) => names.indexOf(path.basename(file, ".ts"));

module.exports = {
  files: names.map((name) => `test/scenarios/${name}.ts`),
  extensions: ["ts"],
  nodeArguments: ["../ava/register.js", "support/enter.js"].map(
    (file) => `--require=${path.join(__dirname, file)}`,
  ),
  // A thread can't change its working directory.
  workerThreads: false,
  concurrency: 1,
  sortTestFiles: (a, b) => place(a) - place(b),
  // With its cache, AVA begins with the files that failed last time.
  cache: false,
  // Each wait has its own limit, which follows the lab's timeFactor.
  timeout: "4h",
};
