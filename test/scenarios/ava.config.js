// For tools/scenarios, which names the scenario and the lab's folder.
const path = require("node:path");

module.exports = {
  files: [`test/scenarios/${process.env.SCENARIO}.ts`],
  extensions: ["ts"],
  nodeArguments: ["../ava/register.js", "support/enter.js"].map(
    (file) => `--require=${path.join(__dirname, file)}`,
  ),
  // A thread can't change its working directory.
  workerThreads: false,
  // Each wait has its own limit, which follows the lab's timeFactor.
  timeout: "4h",
};
