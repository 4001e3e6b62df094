import { servicesOf } from "../core/catalogue";
import type { Service } from "../core/service";
import { type Cloud, type HostConfig } from "../config";
import { plural } from "../util/text";
import { ownNetworks } from "../config/layout";

/** The cloud as a picture: the address that users reach, the hosts behind it by their roles, and what runs there. Pure. */

const WIDTH = 860;
const LINE = 24;
const MARGIN = 24;
/** Of 14 px text, a little more than the average character. */
const CHARACTER = 7.2;
const BOX = { height: 34, gap: 12 };
const LAYERS: readonly (readonly [Service["layer"], string])[] = [
  ["site", "Site"],
  ["openstack", "OpenStack"],
  ["ha", "Availability"],
  ["shared", "Shared"],
];

export function topologySvg(cloud: Cloud): string {
  const groups = new Map<string, HostConfig[]>();
  for (const host of cloud.hosts) {
    const roles = host.roles.join(", ");
    groups.set(roles, [...(groups.get(roles) ?? []), host]);
  }
  const parts = [
    box(MARGIN, 20, 200, "Users: API and dashboard", "#ffffff"),
    arrow(MARGIN + 200, 37, 330, 37),
    box(330, 20, 270, `public address ${cloud.vips.public}`, "#fde68a"),
    text(616, 42, "on one controller at a time"),
    arrow(465, 54, 465, 82),
  ];
  let y = 84;
  for (const [roles, hosts] of groups) {
    const { drawn, height } = group(cloud, roles, hosts, y);
    parts.push(drawn);
    y += height + 16;
  }
  const networks = ownNetworks(cloud).map((name) => `${name} ${cloud.networks[name].cidr}`);
  for (const line of wrapped(["Networks:", ...networks.join(", ").split(" ")], WIDTH)) {
    parts.push(text(MARGIN, y + 14, line));
    y += LINE;
  }
  const height = y + 8;
  return `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 ${WIDTH} ${height}" font-family="system-ui, sans-serif" font-size="14">
<defs><marker id="end" markerWidth="8" markerHeight="8" refX="7" refY="4" orient="auto"><path d="M0 0 8 4 0 8" fill="#475569"/></marker></defs>
<rect width="${WIDTH}" height="${height}" fill="#ffffff"/>
${parts.join("\n")}
</svg>
`;
}

/** Hosts with the same roles, and the services that run on each of them. */
function group(cloud: Cloud, roles: string, hosts: readonly HostConfig[], top: number) {
  const inner = WIDTH - 2 * MARGIN - 28;
  const width = Math.max(...hosts.map(({ name }) => name.length)) * 9 + 40;
  const inRow = Math.floor((inner + BOX.gap) / (width + BOX.gap));
  const boxes = hosts.map(({ name }, i) =>
    box(
      MARGIN + 14 + (i % inRow) * (width + BOX.gap),
      top + 38 + Math.floor(i / inRow) * (BOX.height + BOX.gap),
      width,
      name,
      "#bfdbfe",
    ),
  );
  let y = top + 38 + Math.ceil(hosts.length / inRow) * (BOX.height + BOX.gap);
  const lines: string[] = [];
  for (const [layer, title] of LAYERS) {
    const names = servicesOf(cloud, hosts[0]!)
      .filter((service) => service.layer === layer)
      .map(({ name }) => name);
    if (names.length === 0) continue;
    lines.push(text(MARGIN + 14, y + 14, title, true));
    for (const line of wrapped(names.join(", ").split(" "), inner - 110)) {
      lines.push(text(MARGIN + 124, y + 14, line));
      y += LINE;
    }
  }
  const height = y + 8 - top;
  const frame = `<rect x="${MARGIN}" y="${top}" width="${WIDTH - 2 * MARGIN}" height="${height}" rx="8" fill="#f8fafc" stroke="#94a3b8"/>`;
  const use = hosts[0]!.roles.includes("compute") ? ": the users' servers (VMs) run here" : "";
  const title = `${plural(hosts.length, "host")} with the role ${roles}${use}`;
  return {
    drawn: [frame, text(MARGIN + 14, top + 24, title, true), ...boxes, ...lines].join("\n"),
    height,
  };
}

function wrapped(words: readonly string[], width: number): string[] {
  const lines: string[] = [];
  for (const word of words) {
    const line = `${lines.at(-1) ?? ""} ${word}`.trim();
    if (lines.length > 0 && line.length * CHARACTER <= width) lines[lines.length - 1] = line;
    else lines.push(word);
  }
  return lines;
}

function box(x: number, y: number, width: number, content: string, fill: string): string {
  return `<rect x="${x}" y="${y}" width="${width}" height="${BOX.height}" rx="6" fill="${fill}" stroke="#475569"/>
<text x="${x + width / 2}" y="${y + 22}" text-anchor="middle">${escaped(content)}</text>`;
}

function arrow(x1: number, y1: number, x2: number, y2: number): string {
  return `<line x1="${x1}" y1="${y1}" x2="${x2}" y2="${y2}" stroke="#475569" marker-end="url(#end)"/>`;
}

function text(x: number, y: number, content: string, bold = false): string {
  return `<text x="${x}" y="${y}"${bold ? ' font-weight="600"' : ""}>${escaped(content)}</text>`;
}

function escaped(content: string): string {
  return content.replaceAll("&", "&amp;").replaceAll("<", "&lt;");
}
