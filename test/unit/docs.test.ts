import * as fs from "node:fs";
import * as path from "node:path";
import test, { type ExecutionContext } from "ava";
import { FAULT_TABLE, faultsOfServers, withRow } from "../../bench/fault-table";
import { PROXIED, type Service } from "../../components/core/service";
import { alertsOf } from "../../components/operations/prometheus/rules";
import { BUILT_IN } from "../../components/services";
import {
  protectionTables,
  reasonsTable,
  restartsTable,
  servicesTable,
  withSections,
} from "../../tools/architecture";
import { stackFileSchema } from "../../tools/config-schema";
import { program } from "../../cli/program";
import { jsonSchema } from "../../components/config/schema";
import { topologySvg } from "../../components/access/topology";
import { RULES } from "../../components/guards/rules";
import { parsedCloud, readStackFile } from "../fixtures/config/fixtures";
import { advisoryTables } from "./support/advisories";
import { effectsOfOptions } from "./support/effects";
import { meaningsIn, meaningTables } from "./support/meanings";
import { orderTable } from "./support/order";
import { expectedSource, patchSections } from "./support/patches";
import { planOf } from "./support/plan";
import { optionsReference, policiesTable, reference } from "./support/reference";

// What the documents say of the program is still so. `UPDATE=1 npx ava test/unit/docs.test.ts` writes what is generated.

const ROOT = path.join(__dirname, "../..");
const read = (file: string): string => fs.readFileSync(path.join(ROOT, file), "utf8");
const cloud = parsedCloud(readStackFile("Pulumi.five.yaml"), "dev");

const documents = [
  "README.md",
  "CONTRIBUTING.md",
  "CHANGELOG.md",
  "SECURITY.md",
  ...fs
    .readdirSync(path.join(ROOT, "docs"), { recursive: true, encoding: "utf8" })
    .filter((file) => file.endsWith(".md"))
    .map((file) => path.join("docs", file))
    .sort(),
];

const INDEX = "docs/decisions/README.md";
const decisions = documents.filter((file) => file.startsWith("docs/decisions/") && file !== INDEX);

function isCurrent(t: ExecutionContext, file: string, content: string): void {
  if (process.env.UPDATE === "1") fs.writeFileSync(path.join(ROOT, file), content);
  t.is(content, read(file), `${file} is stale: UPDATE=1 npx ava test/unit/docs.test.ts`);
}

// ---- What is generated ------------------------------------------------------------------------------------------

test("the tables of docs/architecture.md are those of the catalogue", (t) => {
  const file = "docs/architecture.md";
  const sections = {
    services: servicesTable(BUILT_IN.services),
    reasons: reasonsTable(BUILT_IN.services),
  };
  isCurrent(t, file, withSections(read(file), sections));
});

test.serial("docs/order.md has the order of the plan, and what each file restarts", async (t) => {
  const file = "docs/order.md";
  const order = orderTable(await planOf(readStackFile("Pulumi.five.yaml")));
  isCurrent(
    t,
    file,
    withSections(read(file), { order, restarts: restartsTable(BUILT_IN.services) }),
  );
});

test("SECURITY.md lists the ports with their protection", (t) => {
  isCurrent(
    t,
    "SECURITY.md",
    withSections(read("SECURITY.md"), protectionTables(BUILT_IN.services)),
  );
});

test("the table of docs/policies.md is that of the policy pack", (t) => {
  const file = "docs/policies.md";
  isCurrent(t, file, withSections(read(file), { policies: policiesTable(RULES) }));
});

test("docs/changes.md lists the changes that are refused or need consent", (t) => {
  isCurrent(t, "docs/changes.md", withSections(read("docs/changes.md"), meaningTables()));
});

test("docs/advisories.md lists those of advisories.toml", (t) => {
  const file = "docs/advisories.md";
  isCurrent(t, file, withSections(read(file), advisoryTables()));
});

test("docs/patches.md and the expected source are those of the table of patches", (t) => {
  const file = "docs/patches.md";
  isCurrent(t, file, withSections(read(file), { patches: patchSections() }));
  isCurrent(t, "scripts/lib/patched.json", expectedSource());
});

test("docs/faults.md has the measured faults with the timers of real servers", (t) => {
  const file = "docs/faults.md";
  const faults = faultsOfServers(fs.readFileSync(FAULT_TABLE, "utf8"));
  isCurrent(t, file, withSections(read(file), { faults }));
});

test("a measured fault replaces its row for the same timers, and common faults stay first", (t) => {
  const text = (...rows: string[]): string =>
    ["timers fault outage", ...rows, ""].join("\n").replaceAll(" ", "\t");
  const before = text("servers rare 9.0", "lab common 1.0", "lab other 5.0", "lab rare 2.0");
  t.is(
    withRow(before, ["lab", "rare", "**7.0**"], ["common"]),
    text("servers rare 9.0", "lab common 1.0", "lab rare 7.0", "lab other 5.0"),
  );
});

test("docs/alerts.md describes the alerts", (t) => {
  const alerts = alertsOf(BUILT_IN.services).map(
    ({ cause, minutes, name, remedy, severity }) =>
      `## ${name}\n\nSeverity ${severity}, ${minutes > 0 ? `after ${minutes} min` : "at once"}. ${cause}\n\n${remedy}`,
  );
  isCurrent(
    t,
    "docs/alerts.md",
    withSections(read("docs/alerts.md"), { alerts: alerts.join("\n\n") }),
  );
});

test("docs/commands.md describes the commands of ./cloud", (t) => {
  const file = "docs/commands.md";
  isCurrent(t, file, withSections(read(file), { commands: reference(program) }));
});

test("docs/options.md describes all options, and what a change restarts (slow)", (t) => {
  const file = "docs/options.md";
  const effects = effectsOfOptions(cloud);
  for (const [path, { kind }] of meaningsIn())
    if (kind === "harmless") t.is(effects.get(path) ?? "nothing", "nothing", `${path} is harmless`);
  const options = optionsReference(jsonSchema(BUILT_IN), effects);
  isCurrent(t, file, withSections(read(file), { options }));
});

test("config.schema.json describes the stack files for editors", (t) => {
  isCurrent(t, "config.schema.json", stackFileSchema("openstack-ha"));
});

test("docs/topology.svg shows the default lab", (t) => {
  const lab = parsedCloud(readStackFile("Pulumi.dev.yaml"), "dev");
  isCurrent(t, "docs/topology.svg", topologySvg(lab));
});

test("a table has a row for each service, and cells that are no Markdown of their own", (t) => {
  const entry: Service = {
    ...(BUILT_IN.services[0] as Service),
    name: "one",
    roles: ["controller", "network"],
    why: "this | that",
    ports: [
      { port: 80, protocol: "tcp", purpose: "web", protection: PROXIED },
      { port: 81, protocol: "udp", purpose: "other", protection: PROXIED },
    ],
    frontends: [{ name: "one", port: 80, vips: ["internal", "public"], mode: "http", check: "/" }],
  };
  const balancer: Service = { ...entry, name: "haproxy", ports: [] };
  Reflect.deleteProperty(balancer, "frontends");
  const rows = servicesTable([entry, balancer]).split("\n");
  t.is(rows.length, 4);
  t.true(rows[2]?.includes("| **one** | controller, network |"));
  t.true(rows[2]?.endsWith("| 80/tcp web (both VIPs)<br>81/udp other |"), rows[2]);
  t.true(rows[3]?.endsWith("| on the VIPs, the ports that are behind them |"), rows[3]);
  t.true(reasonsTable([entry]).includes("| this \\| that |"));
});

test("sections are replaced between their marks, and must be there", (t) => {
  const marked = "a\n<!-- generated: x -->\nold\n<!-- end: x -->\nz\n";
  const once = withSections(marked, { x: "new" });
  t.is(once, "a\n<!-- generated: x -->\n\nnew\n\n<!-- end: x -->\nz\n");
  t.is(withSections(once, { x: "new" }), once);
  t.throws(() => withSections(marked, { y: "new" }), { message: /generated: y/ });
});

// ---- What is written by hand ------------------------------------------------------------------------------------

/** The anchors that GitHub gives to a document's headings. */
function anchorsOf(text: string): string[] {
  const headings = text.replace(/^```[^]*?^```/gm, "").matchAll(/^#+ (.*)$/gm);
  const slugs = [...headings].map(([, heading]) =>
    heading!
      .toLowerCase()
      .replace(/[^\p{L}\p{N}_ -]/gu, "")
      .replaceAll(" ", "-"),
  );
  return slugs.map((slug, i) => {
    const earlier = slugs.slice(0, i).filter((each) => each === slug).length;
    return earlier === 0 ? slug : `${slug}-${earlier}`;
  });
}

test("anchors are those of headings, not of comments in code", (t) => {
  const text = "# 2. Debian's `host-life`\n```\n# code\n```\n## Fixed\n## Fixed\n";
  t.deepEqual(anchorsOf(text), ["2-debians-host-life", "fixed", "fixed-1"]);
});

test("links lead to files and headings that are there", (t) => {
  const folders = ["bench", "examples", "scripts/guest", "scripts/lab", "toolchain"];
  const readmes = folders.map((each) => `${each}/README.md`);
  for (const document of [...documents, ...readmes]) {
    for (const [link, target, anchor] of read(document).matchAll(
      /\]\((?![a-z]+:)([^)#\s]*)(?:#([^)]*))?\)/g,
    )) {
      const file = target ? path.join(path.dirname(document), target) : document;
      t.true(fs.existsSync(path.join(ROOT, file)), `${document}: ${link}`);
      if (anchor !== undefined)
        t.true(anchorsOf(read(file)).includes(anchor), `${document}: ${link}`);
    }
  }
});

test("files that are named are there", (t) => {
  const folders = "bench|cli|components|config|plan|docs|policy|scripts|test|tools|toolchain";
  const name = new RegExp(`\`((?:${folders})/[\\w./-]+|[\\w-]+\\.ts)\``, "g");
  // It names former ones.
  for (const document of documents.filter((each) => each !== "CHANGELOG.md")) {
    for (const [, file = ""] of read(document).matchAll(name)) {
      t.true(fs.existsSync(path.join(ROOT, file)), `${document}: ${file}`);
    }
  }
});

test("npm scripts that are named are there", (t) => {
  const { scripts } = JSON.parse(read("package.json")) as { scripts: Record<string, string> };
  // It names former ones.
  for (const document of documents.filter((name) => name !== "CHANGELOG.md")) {
    for (const [, script = ""] of read(document).matchAll(/npm run ([a-z]+(?:[:-][a-z]+)*)/g)) {
      t.true(script in scripts, `${document}: npm run ${script}`);
    }
  }
});

test("the index of decisions lists each once, with its title", (t) => {
  const lines = decisions.map(
    (file) => `- [${/^# (.*)/.exec(read(file))![1]!}](${path.basename(file)})`,
  );
  t.deepEqual(read(INDEX).match(/^- .*/gm)?.sort(), lines);
});

test("decisions are numbered without a gap and have their three parts", (t) => {
  const merged = [...read(INDEX).matchAll(/^\| (\d{4}) \|/gm)].map((match) => match[1]!);
  const numbers = [...decisions.map((file) => path.basename(file).slice(0, 4)), ...merged].sort();
  t.deepEqual(
    numbers,
    numbers.map((_, i) => String(i + 1).padStart(4, "0")),
  );
  decisions.forEach((file) => {
    const number = path.basename(file).slice(0, 4);
    t.true(path.basename(file).startsWith(`${number}-`), file);
    const text = read(file);
    t.true(text.startsWith(`# ${number} `), `${file}: its title`);
    t.deepEqual(
      [...text.matchAll(/^## (.*)$/gm)].map((match) => match[1]),
      ["Context", "Decision", "Consequences"],
      file,
    );
  });
  t.true(decisions.length > 0);
});

/** Files that print messages. */
const sources = ["cli", "components", "plan", "policy", "scripts", "tools"]
  .flatMap((folder) =>
    fs
      .readdirSync(path.join(ROOT, folder), { recursive: true, encoding: "utf8" })
      .map((file) => path.join(folder, file)),
  )
  .filter((file) => !file.includes("node_modules") && fs.statSync(path.join(ROOT, file)).isFile());

test("commands that documents and messages name are there", (t) => {
  const names = new Set(program.commands.map((command) => command.name()));
  for (const file of [...documents, ...sources])
    for (const [text, name = ""] of read(file).matchAll(/\.\/cloud ([a-z][a-z-]*)/g))
      t.true(names.has(name), `${file}: ${text}`);
});

test("pages and headings that messages and comments name are there", (t) => {
  const named = /(?:"([^"\\\n]+)\\?" (?:in|of) )?(docs\/[\w/-]+\.md)(?:#([a-z0-9-]+))?/g;
  for (const file of sources)
    for (const [text, heading, page = "", anchor] of read(file).matchAll(named)) {
      t.true(documents.includes(page), `${file}: ${text}`);
      const wanted = anchor ?? (heading && anchorsOf(`# ${heading}`)[0]);
      if (wanted) t.true(anchorsOf(read(page)).includes(wanted), `${file}: ${text}`);
    }
});
