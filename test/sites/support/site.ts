import * as fs from "node:fs";
import { parse, stringify } from "yaml";
import { type Json, OpenStack, type Thing, eventually } from "../../../components/access/openstack";
import { onHost, sshConfig } from "../../../components/access/ssh";
import { initialState } from "../../cloud/support/machine";
import { Scratch } from "../../cloud/support/scratch";
import { type Options, set, stackFileText } from "../../fixtures/config/fixtures";
import { type Lab, openLab, run } from "../../support/lab";
import { type Guest, Guests } from "../../../components/access/guests";
import type { ExecutionContext } from "ava";
import { floatingNetwork } from "../../../components/config/providers";
import { collect } from "../../../components/util/process";
import { ROOT } from "../../../components/util/paths";
import { shortName } from "../../../components/config";

/** A lab in the shape of a site. */
export class Site extends Scratch {
  private opened: Lab | undefined;

  /** @param options Without them, the lab is one that this project has already. */
  constructor(stack: string, options?: Options) {
    super(stack, options && stackFileText(options));
    if (!this.isKept) initialState(stack);
  }

  get lab(): Lab {
    return (this.opened ??= openLab(this.stack));
  }

  change(changes: Options): void {
    const file = parse(fs.readFileSync(this.config, "utf8")) as { config: Options };
    for (const [option, value] of Object.entries(changes))
      set(file.config, `openstack-ha:${option}`, value);
    fs.writeFileSync(this.config, stringify(file, { version: "1.1" }));
    this.opened = undefined;
  }

  async up(changes: Options = {}): Promise<number | null> {
    this.change(changes);
    const status = await this.cloud("up", "--yes", "--skip-first-server", "--", "--skip-preview");
    this.opened = undefined;
    return status;
  }

  /** As an operator who means the change: consents to what a refusal names, and removes that afterwards. */
  async upWithConsent(changes: Options = {}): Promise<number | null> {
    const seen = this.console.length;
    const status = await this.up(changes);
    const asked = this.console.slice(seen).matchAll(/add "(.*)" to the option consent/g);
    const consent = [...new Set([...asked].map(([, entry]) => entry))];
    if (consent.length === 0) return status;
    const consented = await this.up({ consent });
    this.change({ consent: undefined });
    return consented;
  }

  async setSecret(name: string, value: string): Promise<void> {
    const { status, stderr } = await collect(
      "./cloud",
      ["config", "set", `secrets.${name}`, "--secret"],
      { cwd: ROOT, input: value },
    );
    if (status !== 0) throw new Error(stderr);
  }

  /** As soon as `up` has created the host, as if it was installed with that name. */
  rename(name: string): Promise<void> {
    return this.asInstalled(shortName(name), `echo ${name} >/etc/hostname && hostname ${name}`);
  }

  /** Runs the command as soon as `up` has created the host. */
  async asInstalled(host: string, command: string): Promise<void> {
    await eventually(`${host} reached`, 1800, () =>
      run("ssh", ["-F", sshConfig(this.stack), host, command], 20),
    );
  }

  admin(): Promise<OpenStack> {
    return OpenStack.admin(this.lab.outputs);
  }

  async on(name: string, command: string, input = ""): Promise<string> {
    const host = this.lab.cloud.hosts.find((each) => each.name === name)!;
    return (await onHost(this.stack, host, command, { input, limitSeconds: 300 })).trim();
  }
}

export async function hostOf(api: OpenStack, { id }: { readonly id: string }): Promise<string> {
  return (await api.get<Json>("compute", `/servers/${id}`, "server"))[
    "OS-EXT-SRV-ATTR:host"
  ] as string;
}

export const named = async (api: OpenStack, kind: string, name: string): Promise<string> =>
  (await api.get<Thing[]>("network", `/v2.0/${kind}?name=${name}`, kind))[0]!.id;

export async function addressesOf(api: OpenStack, id: string): Promise<string[]> {
  const [port] = await api.get<{ fixed_ips: { ip_address: string }[] }[]>(
    "network",
    `/v2.0/ports?device_id=${id}`,
    "ports",
  );
  return port!.fixed_ips.map((each) => each.ip_address).sort();
}

export async function bootIn(
  api: OpenStack,
  guests: Guests,
  network: string,
  host: string,
): Promise<Guest> {
  const name = `site-${network}-${host}`;
  const id = await guests.create(name, "m1.nano", await named(api, "networks", network), host);
  const guest = { id, name, floating: (await addressesOf(api, id))[0]! };
  // It has its address from DHCP, and its key from the metadata service.
  await guests.reached(guest);
  return guest;
}

export async function liveMigrate(
  api: OpenStack,
  guests: Guests,
  { id }: Guest,
  host: string,
): Promise<void> {
  await api.ask("POST", "compute", `/servers/${id}/action`, {
    "os-migrateLive": { host, block_migration: "auto" },
  });
  await guests.isActive(id);
}

/** One controller and two compute hosts, without gateways. Servers are on the flat network `office`. */
export function smallSite(prefix: string): Options {
  return {
    highAvailability: false,
    networks: { management: { cidr: `${prefix}.0.0/24` } },
    vips: { internal: `${prefix}.0.9`, public: `${prefix}.0.10` },
    hosts: [
      { name: "ctl", id: 11, roles: ["controller"] },
      { name: "cmp1", id: 21, roles: ["compute"] },
      { name: "cmp2", id: 22, roles: ["compute"] },
    ],
    physicalNetworks: [{ name: "lan" }],
    providerNetworks: [
      {
        name: "office",
        physicalNetwork: "lan",
        shared: true,
        subnets: [{ cidr: `${prefix}.1.0/24`, gateway: `${prefix}.1.1` }],
      },
    ],
  };
}

export async function tenant(
  t: ExecutionContext,
  site: Site,
): Promise<{ api: OpenStack; guests: Guests }> {
  const api = await site.admin();
  const guests = new Guests(api, "site");
  await guests.clear();
  await (floatingNetwork(site.lab.cloud) ? guests.prepare() : guests.prepareAccess());
  t.teardown(async () => {
    await guests.clear();
    guests.close();
  });
  return { api, guests };
}

/** The test image runs from memory, so this writes to the disk itself. */
export const writeNote = (device: string): string =>
  `echo kept | sudo dd of=${device} bs=1M seek=500 conv=fsync`;
export const readNote = (device: string): string =>
  `sudo dd if=${device} bs=1M skip=500 count=1 iflag=direct | head -c 4`;
