import { randomBytes } from "node:crypto";
import type { Lab } from "../support/lab";
import type { Guest, Guests } from "../../components/access/guests";
import { onHost } from "../../components/access/ssh";
import type { OpenStack } from "../../components/access/openstack";
import { eventually, Final, type Json } from "../../components/access/openstack";

/** A server with a volume that holds a secret text. */
export class WrittenVolume {
  private readonly text = randomBytes(16).toString("hex");
  private constructor(
    private readonly lab: Lab,
    private readonly guests: Guests,
    private readonly address: string,
    private readonly device: string,
    private readonly id: string,
  ) {}

  static async create(
    lab: Lab,
    guests: Guests,
    server: Guest,
    type?: string,
  ): Promise<WrittenVolume> {
    const id = await guests.volume("volume", type);
    const device = await guests.attach(server, id);
    const volume = new WrittenVolume(lab, guests, server.floating, device, id);
    await guests.ssh(server.floating, `echo ${volume.text} | sudo dd of=${device} conv=fsync`);
    return volume;
  }

  /** Whether the server reads back what it wrote. */
  async isReadable(): Promise<boolean> {
    const read = `sudo dd if=${this.device} iflag=direct bs=4096 count=1`;
    return (await this.guests.ssh(this.address, read)).startsWith(this.text);
  }

  /** Whether somebody with access to the Ceph cluster finds the text there. */
  async isInClearText(): Promise<boolean> {
    const raw = `rbd --id cinder export volumes/volume-${this.id} - | grep -cE '^LUKS|${this.text}'`;
    const [host] = this.lab.cloud.hosts;
    const found = await onHost(this.lab.stack, host!, `${raw} || true`, { limitSeconds: 120 });
    const luks = `rbd --id cinder export volumes/volume-${this.id} - 2>/dev/null | head -c 4`;
    const head = await onHost(this.lab.stack, host!, luks, { limitSeconds: 120 });
    return head !== "LUKS" || Number(found) > 1;
  }
}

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
    return stacks.length === 0 || undefined;
  });
}
