// Appends the seconds and the name of this worker's test file to $TEST_TIMES, which tools/test prints. AVA reports no such time.
const fs = require("node:fs");
const path = require("node:path");
const { workerData } = require("node:worker_threads");

const { TEST_TIMES } = process.env;
const { file } = workerData?.options ?? {};
const started = Date.now();

if (TEST_TIMES && file)
  process.on("exit", () => {
    const seconds = ((Date.now() - started) / 1000).toFixed(1);
    fs.appendFileSync(TEST_TIMES, `${seconds.padStart(7)} s  ${path.relative(".", file)}\n`);
  });
