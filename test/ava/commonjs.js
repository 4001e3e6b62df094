// AVA imports its test file, and Node would take that for an ES module. So AVA gets a module that requires the file.
const { registerHooks } = require("node:module");
const { fileURLToPath } = require("node:url");

const hook = registerHooks({
  resolve(specifier, context, next) {
    if (!/^file:.*\.ts$/.test(specifier)) return next(specifier, context);
    hook.deregister();
    const source = `import { createRequire } from "node:module";
      createRequire(${JSON.stringify(specifier)})(${JSON.stringify(fileURLToPath(specifier))});`;
    return { url: `data:text/javascript,${encodeURIComponent(source)}`, shortCircuit: true };
  },
});
