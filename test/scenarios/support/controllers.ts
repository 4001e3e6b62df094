import { site, sql } from "./lab";

export const fencingHistory = (): Promise<string> =>
  site.on("ctl1", "stonith_admin --history '*' --verbose");

/** How many members Pacemaker, Corosync, RabbitMQ, both databases of OVN, and Galera count. */
export async function members(): Promise<string[]> {
  const lines = await site.on(
    "ctl1",
    String.raw`crm_node --list | wc -l; corosync-quorumtool -s | sed -n 's/^Expected votes: *//p'
rabbitmqctl --quiet --formatter json cluster_status | jq '.disk_nodes | length'
for db in nb:Northbound sb:Southbound; do ovn-appctl -t /run/ovn/ovn$(echo $db | cut -d: -f1)_db.ctl cluster/status OVN_$(echo $db | cut -d: -f2) | grep -c ' at .*) *[(nlm]\| at [^ ]*)$'; done`,
  );
  return [
    ...lines.split("\n"),
    (await sql("SHOW STATUS LIKE 'wsrep_cluster_size'")).split("\t")[1]!,
  ];
}
