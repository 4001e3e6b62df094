// For dynamic providers, two modules of Pulumi's SDK load TypeScript's compiler and most of npm, which takes longer than all the rest.
// They export only functions, so this loads them at the first call.
const Module = require("node:module");

for (const name of ["serializeClosure", "codePaths"]) {
  const file = require.resolve(`@pulumi/pulumi/runtime/closure/${name}`);
  const loadAndCall =
    (key) =>
    (...args) => {
      if (require.cache[file] === postponed) delete require.cache[file];
      return require(file)[key](...args);
    };
  const postponed = Object.assign(new Module(file), {
    loaded: true,
    exports: new Proxy({}, { get: (_, key) => loadAndCall(key) }),
  });
  require.cache[file] = postponed;
}
