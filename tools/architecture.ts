import type { Frontend, Service } from "../components/core/service";
import { grouped } from "../components/util/text";
import { proxyPort } from "../components/core/ports";
import { roles } from "../components/config/schema";

/**
 * The tables of docs/architecture.md, from the catalogue. Pure; test/unit/docs.test.ts puts
 * them there and fails when they are stale.
 */

/** For SECURITY.md: the ports that encrypt, and those that don't. */
export function protectionTables(
  services: readonly Service[],
): Record<"clear" | "encrypted", string> {
  const all = services.flatMap(({ name, operations, ports }) =>
    ports
      .filter(({ listens, port }) => listens !== false && port !== operations?.metricsPort)
      .map((port) => ({ ...port, name })),
  );
  const rows = (isClear: boolean): string[][] =>
    grouped(
      all.filter(({ protection }) => (protection.by === "firewall") === isClear),
      ({ from, protection }) => JSON.stringify([from, protection]),
    ).map((same) => {
      const { from = ["controller"], peers, protection } = same[0]!;
      const numbers = (each: typeof same): string =>
        [
          ...new Set(
            each.map(({ last, port }) =>
              protection.by === "proxy" ? proxyPort(port) : last ? `${port}-${last}` : port,
            ),
          ),
        ].join(", ");
      return [
        grouped(same, ({ name }) => name)
          .map((each) => `${each[0]!.name} ${numbers(each)}`)
          .join("<br>"),
        same[0]!.public
          ? "everybody"
          : same[0]!.only
            ? `all on the interface ${same[0]!.only.interface}`
            : peers === "tunnel"
              ? "tunnel endpoints"
              : from === "all"
                ? `the hosts' networks${peers ? ", operators" : ""}`
                : from.join(", "),
        protection.by === "proxy"
          ? `TLS by the host's proxy, ${protection.login ?? "a controller's certificate"}`
          : protection.by === "daemon"
            ? protection.how
            : protection.why,
      ];
    });
  return {
    clear: table(["Ports", "Open to", "Why"], rows(true)),
    encrypted: table(["Ports", "Open to", "Encryption, and what a client needs"], rows(false)),
  };
}

/** Where each service runs, and what it listens on. */
export function servicesTable(services: readonly Service[]): string {
  return table(
    ["Service", "Runs on", "Ports"],
    services.map((entry) => [
      `**${entry.name}**`,
      rolesOf(entry),
      ports(entry).join("<br>") || "none",
    ]),
  );
}

/** Why each service runs the way it does, and what happens when it dies. */
export function reasonsTable(services: readonly Service[]): string {
  return table(
    ["Service", "Why", "When it, or its host, dies"],
    services.map((entry) => [`**${entry.name}**`, entry.why, entry.whenItDies]),
  );
}

/** What a changed file restarts or reloads, and who notices. */
export function restartsTable(services: readonly Service[]): string {
  return table(
    ["Service", "Changed file", "Effect", "Hosts", "Who notices", "API calls can fail"],
    services.flatMap(({ name, impacts, mode }) =>
      impacts.map((each) => [
        `**${name}**`,
        each.files.map((file) => `\`${file}\``).join("<br>"),
        `${each.how} ${each.what}`,
        each.turns ? "one at a time" : mode === "per host" ? "in batches" : "all at once",
        each.notice,
        each.apiCallsMayFail ? "yes" : "no",
      ]),
    ),
  );
}

function rolesOf(entry: Service): string {
  return entry.roles.length === roles.length ? "every host" : entry.roles.join(", ");
}

/** HAProxy's are the ports of what it stands before. */
function ports({ name, ports, frontends }: Service): string[] {
  if (name === "haproxy") return ["on the VIPs, the ports that are behind them"];
  return ports.map(({ clearPort, port, protocol, purpose }) => {
    const frontend = frontends?.find((each) => each.port === port);
    const vips = frontend?.vips.length ? ` (${names(frontend.vips)})` : "";
    return `${port}/${protocol} ${purpose}${vips}${byTls(frontend)}${clearPort ? ` (without TLS ${clearPort})` : ""}`;
  });
}

/** Where a port is another one for those who come by TLS. */
function byTls(frontend?: Pick<Frontend, "tlsPort">): string {
  return frontend?.tlsPort === undefined
    ? ""
    : `; with TLS ${frontend.tlsPort}/tcp (this port redirects)`;
}

function names(vips: readonly string[]): string {
  return vips.length > 1 ? "both VIPs" : `${vips.join()} VIP`;
}

export function table(head: readonly string[], rows: readonly (readonly string[])[]): string {
  const line = (cells: readonly string[]): string =>
    `| ${cells.map((cell) => cell.replaceAll("|", "\\|")).join(" | ")} |`;
  return [line(head), `|${" --- |".repeat(head.length)}`, ...rows.map(line)].join("\n");
}

/**
 * A document with its generated sections put in place. A section stands between `<!-- generated: NAME -->` and
 * `<!-- end: NAME -->`.
 *
 * @throws Error if a section's marks are missing.
 */
export function withSections(document: string, sections: Readonly<Record<string, string>>): string {
  return Object.entries(sections).reduce((text, [name, content]) => {
    const from = `<!-- generated: ${name} -->`;
    const to = `<!-- end: ${name} -->`;
    const start = text.indexOf(from);
    const end = text.indexOf(to);
    if (start < 0 || end < start) throw new Error(`the document has no "${from} ... ${to}"`);
    return `${text.slice(0, start + from.length)}\n\n${content}\n\n${text.slice(end)}`;
  }, document);
}
