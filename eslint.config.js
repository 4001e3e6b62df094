const path = require("node:path");
const js = require("@eslint/js");
const tseslint = require("typescript-eslint");

// What Node gives every CommonJS file.
const nodeGlobals = Object.fromEntries(
  (
    "__dirname __filename Buffer clearInterval clearTimeout console exports module process require " +
    "setImmediate setInterval setTimeout URL"
  )
    .split(" ")
    .map((name) => [name, "readonly"]),
);
nodeGlobals.module = "writable";

/** From the bottom. Each imports only from those before it, types included. docs/architecture.md says what they are for. */
const FLOORS = {
  components:
    "util config secrets core security release access hosts ha shared openstack operations engine guards " +
    "procedures migration services cloud team extend index",
  cli: "outcome terminal progress templates project operations import backups failover kolla describe-site commands program main",
};

/** These floors are tools of their own. Outside their folders, they import only what begins like this. */
const TOOLS = {
  "cli/import":
    "cli/operations/blocks/ cli/terminal components/access/ components/config components/core/time " +
    "components/shared/ceph-client/cluster components/util/",
  "cli/kolla":
    "cli/operations/discover/ cli/project/marks components/config components/services components/util/",
};

/** The folder of `FLOORS` that a file is in, and its floor there. */
function placeOf(file) {
  const [house, floor = "index"] = path.relative(__dirname, file).split(path.sep);
  return { house, floor: floor.replace(/\.ts$/, "") };
}

// A pattern of no-restricted-imports can't tell `../release` beside operations/backup from the floor of that name.
const floors = {
  create(context) {
    const { house, floor: own } = placeOf(context.filename);
    const order = FLOORS[house].split(" ");
    const check = ({ source }) => {
      if (typeof source?.value !== "string" || !source.value.startsWith(".")) return;
      const file = path.resolve(path.dirname(context.filename), source.value);
      const [other, name] = [placeOf(file), path.relative(__dirname, file)];
      const tool = `${house}/${own}`;
      if (TOOLS[tool] && ![tool, ...TOOLS[tool].split(" ")].some((each) => name.startsWith(each))) {
        const message = `${tool} imports ${name}, which is not on its list. Fix: pass it in`;
        context.report({ node: source, message });
      }
      if (other.house !== house || order.indexOf(other.floor) <= order.indexOf(own)) return;
      const message = `${own} imports ${other.floor}, which is above it. Fix: pass it in, or move it down`;
      context.report({ node: source, message });
    };
    return {
      "ImportDeclaration, ImportExpression, TSImportType, ExportAllDeclaration, ExportNamedDeclaration":
        check,
      Program(node) {
        if (!order.includes(own))
          context.report({ node, message: `${own} has no floor. Fix: add it to eslint.config.js` });
      },
    };
  },
};

module.exports = tseslint.config(
  { ignores: ["node_modules/", "sdks/", "**/snapshots/"] },
  js.configs.recommended,
  {
    files: ["**/*.js"],
    languageOptions: {
      sourceType: "commonjs",
      globals: nodeGlobals,
    },
  },
  {
    files: ["**/*.ts"],
    extends: [tseslint.configs.strictTypeChecked, tseslint.configs.stylisticTypeChecked],
    languageOptions: {
      parserOptions: { project: "test/tsconfig.json", tsconfigRootDir: __dirname },
    },
    rules: {
      // Arrays and records are indexed under noUncheckedIndexedAccess; `!` states what was checked.
      "@typescript-eslint/no-non-null-assertion": "off",
      "@typescript-eslint/non-nullable-type-assertion-style": "off",
      "@typescript-eslint/prefer-regexp-exec": "off",
      "@typescript-eslint/restrict-template-expressions": ["error", { allowNumber: true }],
      // An annotation states the intent, also where TypeScript would infer the same.
      "@typescript-eslint/no-unnecessary-type-annotations": "off",
      // Pulumi resources are made for their effect on the graph.
      "no-new": "off",
      "@typescript-eslint/no-unused-vars": ["error", { argsIgnorePattern: "^_" }],
      "@typescript-eslint/consistent-type-imports": "error",
      eqeqeq: "error",
      "prefer-template": "error",
    },
  },
  {
    // Nobody but components/config/index.ts reads configuration, nobody but the process edge reads the environment.
    files: ["components/**/*.ts", "index.ts"],
    rules: {
      "no-restricted-syntax": [
        "error",
        {
          selector: "NewExpression[callee.property.name='Config']",
          message:
            "Only components/config/index.ts reads configuration: take what you need from Cloud.",
        },
      ],
    },
  },
  {
    files: ["{cli,components}/**/*.ts"],
    plugins: { own: { rules: { floors } } },
    rules: { "own/floors": "error" },
  },
  {
    files: ["components/guards/**/*.ts"],
    rules: {
      "@typescript-eslint/no-restricted-imports": [
        "error",
        {
          patterns: [
            {
              regex: "/access/ssh$",
              importNames: ["applyOnHost"],
              message: "Guards only look and refuse. Fix: move this to components/procedures.",
            },
          ],
        },
      ],
    },
  },
  // Imports go one way, and the package has no tools, tests or benchmarks.
  ...Object.entries({ cli: [], plan: ["cli"], components: ["cli", "plan"] }).map(
    ([folder, above]) => ({
      files: [`${folder}/**/*.ts`],
      rules: {
        "no-restricted-imports": [
          "error",
          {
            patterns: [
              {
                regex: `^(\\.\\./)+(${[...above, "bench", "policy", "test", "tools"].join("|")})/`,
              },
            ],
          },
        ],
      },
    }),
  ),
);
