import { noticed, type Operations } from "../../core/operations";
import { usage } from "./usage";

export const operations: Operations = {
  notices: { script: "nova/notices.sh" },
  backup: { tables: ["nova.instances", "nova_api.instance_mappings", "placement.allocations"] },
  purge: [
    // 1: it has moved rows to the shadow tables. 3: those had nothing.
    {
      account: "nova",
      fine: 1,
      command:
        "nova-manage db archive_deleted_rows --all-cells --until-complete --task-log --sleep 1 --before {date}",
    },
    { account: "nova", fine: 3, command: "nova-manage db purge --all-cells --before {date}" },
  ],
  usage,
  alerts: [
    {
      name: "ComputeHostDisabled",
      ...noticed("disabled"),
      minutes: 240,
      severity: "warning",
      cause:
        "A person, Nova itself, an evacuation or an update has disabled the host, so it gets no servers.",
      remedy: "When it is repaired: `openstack compute service set --enable HOST nova-compute`.",
    },
  ],
  graphs: [
    {
      title: "Servers",
      query: "max by (state) (openstack_ha_servers{CLOUD})",
      by: "state",
      unit: "short",
    },
  ],
};
