import { spawnSync } from "node:child_process";
import test, { type ExecutionContext } from "ava";
import { stringify } from "yaml";
import { servicesOf } from "../../components/core/catalogue";
import { inCloud, ruleGroups } from "../../components/operations/prometheus/rules";
import { operations } from "../../components/operations/server-exporter/operations";
import { serverExporter } from "../../components/operations/server-exporter/server-exporter";
import { parsedCloud } from "../fixtures/config/fixtures";
import { development } from "./support/clouds";
import { planOf } from "./support/plan";
import { filesOn } from "./support/rendered";
import { room } from "./support/runner";

// The rule and the graphs of servers, with promtool. test/daemons/server-exporter.test.ts has the exporter.

const cloud = parsedCloud({ ...development.options, monitoring: { enabled: true } }, "dev");

test("only compute hosts with monitoring run the exporter", (t) => {
  for (const each of [cloud, parsedCloud(development.options, "dev")])
    for (const host of each.hosts)
      t.is(
        servicesOf(each, host).includes(serverExporter),
        each.monitoring.enabled && host.roles.includes("compute"),
      );
});

test.serial("with TLS, it listens on loopback, and Prometheus scrapes its proxy", async (t) => {
  const plan = await planOf({
    ...development.options,
    monitoring: { enabled: true },
    security: { tls: "required" },
  });
  const textOn = (host: string): string =>
    [...filesOn(plan, host).values()].map(({ content }) => content).join("\n");
  t.regex(textOn("cmp1"), /server-exporter.py 127.0.0.1 9177\nUser=prometheus\n/);
  t.regex(textOn("cmp1"), /listen server-exporter\n\s+bind \S+:19177 ssl .* verify required/);
  t.regex(textOn("ctl1"), /"?job_name"?: "?openstack-ha-server-exporter[^]*:19177/);
});

/** @param series Their values every 30 s. */
function check(t: ExecutionContext, series: Record<string, string>, queries: object[]): void {
  const here = room(t);
  here.write("rules.yml", stringify(ruleGroups(cloud, [serverExporter])));
  const input_series = Object.entries(series).map(([name, values]) => ({ series: name, values }));
  const file = here.write(
    "test.yml",
    stringify({
      rule_files: ["rules.yml"],
      evaluation_interval: "30s",
      tests: [{ interval: "30s", input_series, promql_expr_test: queries }],
    }),
  );
  const { status, stderr, stdout } = spawnSync("promtool", ["test", "rules", file], {
    encoding: "utf8",
  });
  t.is(status, 0, `${stdout}${stderr}`);
}

const cpu = (host: string, name = "web", stack = "dev"): string =>
  `openstack_ha_server_cpu_seconds_total{cloud="${stack}",host="${host}",server="a",name="${name}"}`;
const CORES = "openstack_ha:server_cpu_cores";
/** Two processors for ten minutes. */
const UNTIL_TEN = "9000+60x20 stale";

for (const [what, series] of Object.entries<Record<string, string>>({
  "a short migration": { [cpu("cmp1")]: UNTIL_TEN, [cpu("cmp2")]: "_x21 40+60x20" },
  "a long migration": { [cpu("cmp1")]: UNTIL_TEN, [cpu("cmp2")]: "_x11 0x9 40+60x20" },
  "a lost scrape": { [cpu("cmp1")]: "0+60x20 stale 1320+60x20" },
  "a new name": { [cpu("cmp1")]: UNTIL_TEN, [cpu("cmp1", "www")]: "_x21 40+60x20" },
  "another cloud's work": { [cpu("cmp1")]: "0+60x40", [cpu("cmp1", "web", "other")]: "0+90x40" },
}))
  test(`a server keeps its one series and its load through ${what}`, (t) => {
    const exp_samples = [{ labels: `${CORES}{cloud="dev",server="a"}`, value: 2 }];
    const times = Array.from({ length: 30 }, (_, i) => `${60 + 30 * i}s`);
    check(
      t,
      series,
      times.map((eval_time) => ({ expr: CORES, eval_time, exp_samples })),
    );
  });

test("the load is an average of five minutes, and ends with the server", (t) => {
  check(t, { [cpu("cmp1")]: "0x19 0+60x5 stale" }, [
    {
      expr: `round(${CORES}, 0.25)`,
      eval_time: "750s",
      exp_samples: [{ labels: '{cloud="dev",server="a"}', value: 1 }],
    },
    { expr: CORES, eval_time: "15m", exp_samples: [] },
  ]);
});

test("each graph of servers has the five busiest, even with one name", (t) => {
  const counters =
    "cpu_seconds stolen_seconds disk_read_bytes disk_written_bytes network_received_bytes network_sent_bytes";
  const servers = [1, 2, 3, 4, 5, 6, 7];
  const series = servers.flatMap((i) =>
    [
      ...counters.split(" ").map((name) => [`${name}_total`, `0+${i}x20`] as const),
      ["memory_resident_bytes", `${i}x20`] as const,
      ["vcpus", "1x20"] as const,
    ].map(
      ([name, values]) =>
        [
          `openstack_ha_server_${name}{cloud="dev",server="${i}",project="shop",name="web"}`,
          values,
        ] as const,
    ),
  );
  const graphs = operations.graphs!.filter(({ by }) => by === "title");
  t.is(graphs.length, 5);
  check(
    t,
    Object.fromEntries(series),
    graphs.map(({ query }) => ({
      expr: `count by (server, title) (${inCloud(cloud, query)})`,
      eval_time: "10m",
      exp_samples: servers
        .slice(2)
        .map((i) => ({ labels: `{server="${i}",title="shop/web"}`, value: 1 })),
    })),
  );
});

test("a host has one line of headroom while the VIP moves", (t) => {
  const free = (host: string, what: string): string =>
    `openstack_ha_host_free_ratio{cloud="dev",host="${host}",name="cmp1",what="${what}"}`;
  const { query } = operations.graphs!.find(({ title }) => title === "Headroom: memory")!;
  check(
    t,
    {
      [free("ctl1", "memory")]: "0.25",
      [free("ctl2", "memory")]: "0.25",
      [free("ctl1", "processors")]: "0.125",
    },
    [
      {
        expr: inCloud(cloud, query),
        exp_samples: [{ labels: '{cloud="dev",name="cmp1"}', value: 25 }],
      },
    ],
  );
});
