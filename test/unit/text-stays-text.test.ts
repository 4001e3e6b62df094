import { execFileSync } from "node:child_process";
import test from "ava";
import fc from "fast-check";
import { ConfigError } from "../../components/config";
import { byNetwork } from "../../components/config/layout";
import { servicesOf } from "../../components/core/catalogue";
import type { Context } from "../../components/core/context";
import { contentOf, stagesOf } from "../../components/engine/contents";
import { secretsIn } from "../../components/core/document";
import { quoted } from "../../components/util/text";
import { bmcFencing } from "../../components/hosts/fencing";
import { code, fenced, html } from "../../plan/report/text";
import { type Options, parsedCloud, readStackFile, set } from "../fixtures/config/fixtures";

const SEEDED = { seed: 66 };
const PIECES = [
  "a",
  "b",
  " ",
  "\n",
  "\r",
  "'",
  '"',
  "`",
  "\\",
  "$(x)",
  "${x}",
  "${secret:nova}",
  "|",
  "<b>",
  "[x]",
  "=",
  ";",
  "#",
  "@",
  "%n",
  "```",
  "\u202e",
];
const hostile = fc
  .array(fc.constantFrom(...PIECES), { minLength: 1, maxLength: 4 })
  .map((each) => `a${each.join("")}z`);

const BASE: Options = {
  ...readStackFile("examples/three-servers.yaml"),
  backup: { accessKey: "a", repository: "s3:https://s3.example.org/a" },
  ldap: {
    bindDn: "cn=a",
    domain: "company",
    groups: "ou=a",
    urls: ["ldaps://ldap.example.org"],
    users: "ou=a",
  },
  openid: { clientId: "a", issuer: "https://login.example.org", name: "sso" },
  security: { tls: "required" },
};

/** All of a controller's steps that must not depend on a text: scripts, the lines of each file, and the secrets that it gets. */
function shapeOf(options: Options) {
  const cloud = parsedCloud(options, "dev");
  const hosts = cloud.hosts.map((host) => ({
    ...host,
    fencing: bmcFencing(cloud, host.name, host.bmc!),
    nics: byNetwork(() => "eth0"),
  }));
  const context = { cloud, hosts } as unknown as Context;
  return servicesOf(cloud, hosts[0]!).flatMap((entry) =>
    stagesOf(entry).map((stage) => {
      const { files = {}, script } = contentOf(context, entry, stage, context.hosts[0]!);
      const shapes = Object.values(files).map(({ content }) =>
        content.startsWith("#!") ? content : content.split(/[\n\r]/).length,
      );
      return { script, secrets: secretsIn(files), shapes };
    }),
  );
}

const PLACES: Record<string, (text: string) => unknown> = {
  "backup.accessKey": (text) => text,
  "backup.repository": (text) => `s3:https://s3.example.org/${text}`,
  computeGroups: (text) => [{ name: "a", properties: { a: text } }],
  // The one place where an operator may name a secret.
  config: (text) => ({
    "nova.conf": { [text.replaceAll("secret", "")]: { a: text.replaceAll("secret", "") } },
  }),
  "inventory.bmc.user": (text) => text,
  "ldap.bindDn": (text) => `cn=${text}`,
  "ldap.options": (text) => ({ user_filter: text }),
  "monitoring.receivers": (text) => [
    { name: "a", type: "webhook", url: `https://example.org/${text}` },
  ],
  "openid.title": (text) => text,
  "updates.sources": (text) => [`deb http://example.org/${text} trixie main`],
};

for (const [place, value] of Object.entries(PLACES))
  test(`any text in ${place} is refused, or adds no line, script or secret on a host`, async (t) => {
    const shapeWith = (text: string) => {
      const options = structuredClone(BASE);
      set(options, place, value(text));
      return JSON.stringify(shapeOf(options));
    };
    const plain = shapeWith("az");
    let accepted = 0;
    const holds = (text: string) => {
      try {
        return shapeWith(text) === plain && ++accepted > 0;
      } catch (error) {
        return error instanceof ConfigError;
      }
    };
    await fc.assert(fc.property(hostile, holds), { ...SEEDED, numRuns: 40 });
    t.true(accepted > 0);
  });

test("a shell gets any quoted text as it is", async (t) => {
  const texts = await fc.sample(hostile, { ...SEEDED, numRuns: 500 });
  t.is(
    execFileSync("sh", {
      encoding: "utf8",
      input: `printf '%s\\0' ${texts.map(quoted).join(" ")}`,
    }),
    `${texts.join("\0")}\0`,
  );
});

test("in a report, no text ends its cell, its code or its block, or begins a tag", async (t) => {
  for (const text of await fc.sample(hostile, { ...SEEDED, numRuns: 500 })) {
    t.notRegex(html(text).replace(/&#\d+;/g, ""), /[\p{C}<>[\]|`@\\&]/u);
    t.notRegex(code(text), /\p{C}|(?<!\\)\|/u);
    for (const shown of [code(text), fenced([text], "diff")])
      t.is(shown.split(/^`+/.exec(shown)![0]).length, 3);
  }
});
