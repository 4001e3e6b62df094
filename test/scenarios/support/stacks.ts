import { eventually, Final, type Json, type OpenStack } from "../../../components/access/openstack";

/** A stack that creates a network, a volume and a server. @returns its resources by type. */
export async function createStack(api: OpenStack): Promise<string[]> {
  const body = {
    stack_name: "tried",
    template: {
      heat_template_version: "2021-04-16",
      resources: {
        network: { type: "OS::Neutron::Net" },
        subnet: {
          type: "OS::Neutron::Subnet",
          properties: { network: { get_resource: "network" }, cidr: "192.168.98.0/24" },
        },
        volume: { type: "OS::Cinder::Volume", properties: { size: 1 } },
        server: {
          type: "OS::Nova::Server",
          depends_on: "subnet",
          properties: {
            image: "test",
            flavor: "m1.nano",
            networks: [{ network: { get_resource: "network" } }],
          },
        },
      },
    },
  };
  await deleteStack(api, "/stacks/tried");
  await api.ask("POST", "orchestration", "/stacks", body);
  const stack = await eventually("the stack created", 600, async () => {
    const found = await api.get<Json>("orchestration", "/stacks/tried", "stack");
    if (String(found.stack_status).endsWith("_FAILED"))
      throw new Final(`the stack failed: ${String(found.stack_status_reason)}`);
    return found.stack_status === "CREATE_COMPLETE" ? found : undefined;
  });
  const path = `/stacks/tried/${String(stack.id)}`;
  const resources = await api.get<Json[]>("orchestration", `${path}/resources`, "resources");
  await deleteStack(api, path);
  return resources.map(({ resource_type }) => String(resource_type)).sort();
}

/** Heat deletes in the background. Until it is done, the next test would find the stack's trust. */
async function deleteStack(api: OpenStack, path: string): Promise<void> {
  await api.remove("orchestration", path);
  await eventually("no stack", 120, async () => {
    const stacks = await api.get<Json[]>("orchestration", "/stacks", "stacks");
    return stacks.every(({ stack_name }) => stack_name !== "tried") || undefined;
  });
}
