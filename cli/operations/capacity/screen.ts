import { columns, plural, printable, some } from "../../../components/util/text";
import type { Notice } from "../notices";

/** What `./cloud capacity` prints. Pure. */

interface Down {
  readonly id: string;
  readonly name: string;
  readonly project: string;
  readonly why: string;
  /** Otherwise no amount of room would restart it. */
  readonly lacksRoom: boolean;
}

interface Loss {
  readonly kind: "domain" | "host" | "hosts";
  readonly name: string;
  readonly hosts: readonly string[];
  readonly servers: number;
  readonly down: readonly Down[];
}

/** Of job/report.py. */
export interface Report {
  readonly resources: readonly {
    readonly what: string;
    readonly total: number;
    readonly used: number;
    readonly reserve: number;
  }[];
  readonly flavors: readonly { readonly name: string; readonly more: number }[];
  readonly closedHosts: readonly { readonly name: string; readonly why: string }[];
  readonly losses: readonly Loss[];
}

interface Resource {
  readonly what: string;
  readonly unit: "bytes" | "count";
  readonly used: number;
  /** Without the reserve. */
  readonly free: number;
  readonly reserve: number;
  /** Null if it isn't growing, or has been noted for less than half a day. */
  readonly fullInDays: number | null;
}

interface Healing {
  readonly kind: string;
  readonly name: string;
  /** How full its OSDs would get. Null if too few hosts or racks are left for all copies. */
  readonly ratio: number | null;
  readonly lacksRoom: boolean;
}

export interface Capacity extends Omit<Report, "resources"> {
  readonly spareHosts: number;
  readonly resources: readonly Resource[];
  readonly ceph: readonly Healing[];
}

const MOST_LOSSES = 8;
const WIDTH = 110;

/** @param notices Of Ceph, Neutron and capacity. */
export function capacityOf(
  report: Report,
  notices: readonly Notice[],
  spareHosts: number,
): Capacity {
  const of = (kind: string): Notice[] => notices.filter((each) => each.kind === kind);
  const rooms = new Map(
    of("room").map(({ text, topic }) => {
      const [used = 0, total = 0, days = 0] = text.split(" ").map(Number);
      return [topic, { used, total, reserve: 0, fullInDays: days > 0 ? days : null }];
    }),
  );
  const computed = report.resources.map((each) => ({
    ...each,
    fullInDays: rooms.get(`${each.what} for servers`)?.fullInDays ?? null,
  }));
  const others = [...rooms]
    .filter(([what]) => !computed.some((each) => what === `${each.what} for servers`))
    .map(([what, each]) => ({ what, ...each }));
  return {
    spareHosts,
    ...report,
    resources: [...computed, ...others].map(({ fullInDays, reserve, total, used, what }) => {
      const bytes = what === "memory" ? 2 ** 20 : what.startsWith("Ceph") ? 2 ** 10 : undefined;
      const scaled = (amount: number): number => Math.max(0, amount) * (bytes ?? 1);
      return {
        what,
        unit: bytes ? "bytes" : "count",
        used: scaled(used),
        free: scaled(total - reserve - used),
        reserve: scaled(Math.min(reserve, total - used)),
        fullInDays,
      };
    }),
    ceph: of("healing").map(({ text, topic }) => {
      const [[kind = "", name = ""], [ratio, verdict]] = [topic.split(" "), text.split(" ")];
      return {
        kind,
        name,
        ratio: ratio === "-" ? null : Number(ratio),
        lacksRoom: verdict === "short",
      };
    }),
  };
}

/** A failure domain only counts where the cloud promises to survive it. */
export function lacksRoom({ ceph, losses }: Capacity, withDomains: boolean): boolean {
  const counts = ({ kind }: { readonly kind: string }): boolean => withDomains || kind !== "domain";
  return [...losses.filter(counts).flatMap(({ down }) => down), ...ceph.filter(counts)].some(
    (each) => each.lacksRoom,
  );
}

function size(bytes: number): string {
  const gib = bytes / 2 ** 30;
  return gib < 10_000 ? `${gib.toFixed(gib < 100 ? 1 : 0)} GiB` : `${(gib / 1024).toFixed(1)} TiB`;
}

function wrapped(items: readonly string[]): string[] {
  const lines: string[] = [];
  for (const item of items)
    if (lines.length > 0 && lines.at(-1)!.length + item.length < WIDTH)
      lines.push(`${lines.pop()!}   ${item}`);
    else lines.push(`  ${item}`);
  return lines;
}

function lossLines(title: string, losses: readonly Loss[], most: number): string[] {
  if (losses.length === 0) return [];
  const short = (loss: Loss): number => loss.down.filter((each) => each.lacksRoom).length;
  const hit = losses.filter(({ down }) => down.length > 0).sort((a, b) => short(b) - short(a));
  const verdict = hit.some(short)
    ? "not all servers fit"
    : hit.length > 0
      ? "there is room, but some servers stay down"
      : "all servers fit";
  const lines = hit.slice(0, most).flatMap(({ down, name, servers }) =>
    [...Map.groupBy(down, ({ why }) => why)].map(([why, alike]) => {
      const names = alike.map((each) => `${each.project}/${each.name}`);
      return `  ${name}: ${alike.length} of ${servers} down, because ${why}: ${some(names, most)}`;
    }),
  );
  const more = hit.length > most ? [`  and ${hit.length - most} more: add --all`] : [];
  return [`After the loss of ${title}, ${verdict}${hit.length > 0 ? ":" : "."}`, ...lines, ...more];
}

function cephLines(ceph: readonly Healing[]): string[] {
  const names = (those: readonly Healing[]): string => some(those.map(({ name }) => name));
  const percent = (those: readonly Healing[]): string =>
    `${Math.round(100 * Math.max(...those.map(({ ratio }) => ratio ?? 0)))} %`;
  const short = ceph.filter((each) => each.lacksRoom);
  const waits = ceph.filter(({ ratio }) => ratio === null);
  const heals = ceph.filter((each) => !short.includes(each) && !waits.includes(each));
  return [
    short.length > 0 &&
      `Without ${names(short)}, Ceph has no room to restore its copies: it would be up to ${percent(short)} full.`,
    heals.length > 0 &&
      `Without ${names(heals)}, Ceph restores its copies, and is at most ${percent(heals)} full.`,
    waits.length > 0 &&
      `Without ${names(waits)}, Ceph has too few hosts or racks for all copies until the repair.`,
  ].filter((line) => line !== false);
}

export function screen(capacity: Capacity, all = false): string[] {
  const { ceph, closedHosts, flavors, losses, resources, spareHosts } = capacity;
  const rows = resources.map(({ free, fullInDays, reserve, unit, used, what }) => {
    const shown = (amount: number): string => (unit === "bytes" ? size(amount) : String(amount));
    const when = free === 0 ? "now" : fullInDays ? plural(fullInDays, "day") : "-";
    return [what, shown(used), shown(free), reserve > 0 ? shown(reserve) : "-", when];
  });
  const part = (kind: Loss["kind"], title: string): string[] =>
    lossLines(
      title,
      losses.filter((each) => each.kind === kind),
      all ? Infinity : MOST_LOSSES,
    );
  return [
    ...columns([["", "used", "free", "reserve", "full in"], ...rows]),
    "",
    `More servers that fit${spareHosts > 0 ? " beside the reserve" : ""}, of one flavor:`,
    ...wrapped(flavors.map(({ more, name }) => `${name} ${more}`)),
    "",
    ...[...Map.groupBy(closedHosts, ({ why }) => why)].map(
      ([why, hosts]) => `No room on ${some(hosts.map(({ name }) => name))}: ${why}.`,
    ),
    ...part("host", "any one host"),
    ...part("hosts", `${spareHosts} hosts`),
    ...part("domain", "any one failure domain"),
    ...cephLines(ceph),
    ...(spareHosts > 0
      ? []
      : ["The cloud keeps no reserve. To keep one, set capacity.spareHosts."]),
  ].map(printable);
}
