import { AUDIT } from "../../components/operations/audit-trail/audit-trail";
import { columns, printable } from "../../components/util/text";
import { ControllerProgram } from "../operations/on-controller";
import { asText } from "../operations/usage/report";
import { moment } from "../operations/usage/span";
import type { Stack } from "../project/open";
import { announce } from "../terminal";

interface Options {
  readonly csv?: boolean;
  readonly from?: string;
  readonly json?: boolean;
  readonly limit: number;
  readonly project?: string;
  readonly to?: string;
  readonly user?: string;
}

/** As components/operations/audit-trail/audit.py prints it. */
export type Change = Readonly<
  Record<"action" | "method" | "path" | "service" | "time" | "user" | "domain", string>
> &
  Readonly<
    Record<
      | "address"
      | "credential"
      | "name"
      | "project"
      | "project_id"
      | "request"
      | "resource"
      | "user_id",
      string | null
    >
  > & {
    readonly status: number;
  };

const COLUMNS = [
  ...[
    "time",
    "user",
    "domain",
    "project",
    "address",
    "service",
    "action",
    "name",
    "resource",
    "status",
  ],
  ...["method", "path", "user_id", "project_id", "credential", "request"],
] as (keyof Change)[];

export function asCsv(changes: readonly Change[]): string {
  const cell = (change: Change, key: keyof Change): string => {
    const value = String(change[key] ?? "");
    return value === "" || key === "time" || key === "status" ? value : asText(value);
  };
  return [COLUMNS, ...changes.map((change) => COLUMNS.map((key) => cell(change, key)))]
    .map((row) => row.join(","))
    .join("\n");
}

function asTable(changes: readonly Change[]): string {
  const rows = changes.map(
    ({ action, address, domain, name, path, project, service, status, time, user }) => [
      time.slice(0, 19).replace("T", " "),
      domain === "Default" ? user : `${user}@${domain}`,
      ...[
        project ?? "",
        address ?? "",
        service,
        action,
        `${status < 400 ? "ok" : "refused"} ${status}`,
        name ?? "",
        path,
      ],
    ],
  );
  const head = [
    "time (UTC)",
    "user",
    "project",
    "from",
    "service",
    "action",
    "result",
    "name",
    "path",
  ];
  return columns([head, ...rows.map((row) => row.map(printable))]).join("\n");
}

export async function run(stack: Stack, options: Options, resource?: string): Promise<void> {
  const { csv, json, limit, project, user } = options;
  const [from, to] = (["from", "to"] as const).map((key) =>
    options[key] === undefined
      ? undefined
      : moment(`--${key}`, options[key]).toISOString().slice(0, 19),
  );
  if (from && to && from >= to)
    throw new Error(`--from: expected a time before ${to}, got ${from}. Fix: swap --from and --to`);
  const cloud = stack.cloud();
  announce(cloud);
  if (!cloud.audit.enabled)
    throw new Error("the cloud has no audit trail. Fix: remove audit.enabled, and run ./cloud up");
  const wish = { from, limit: limit + 1, project, resource: resource?.trim(), to, user };
  const found = await new ControllerProgram(cloud, AUDIT).ask<Change[]>(["find"], wish);
  const changes = found.length > limit ? found.slice(1) : found;
  if (json) console.log(JSON.stringify(changes, null, 1));
  else
    console.log(
      csv
        ? asCsv(changes)
        : changes.length > 0
          ? asTable(changes)
          : "The trail has no such change.",
    );
  if (found.length > limit)
    console.error(`warning: these are only the newest ${limit}. Fix: raise --limit, or add --to`);
}
