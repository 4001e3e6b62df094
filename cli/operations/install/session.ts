import * as fs from "node:fs";
import * as path from "node:path";
import { HostError } from "../../../components/access/ssh";
import {
  type Bmc,
  type Cloud,
  type HostConfig,
  refuseMissingPasswords,
  type StackSecrets,
} from "../../../components/config";
import { bmcSecret } from "../../../components/config/secret-names";
import { isUnverified } from "../../../components/guards/bmc-trust";
import { answerSeconds } from "../../../components/hosts/fencing";
import type { KnownHost } from "../../../components/guards/host-life";
import { printable } from "../../../components/util/text";
import { Stack } from "../../project/open";
import { useTimeFactor } from "../../../components/core/time";
import { announce } from "../../terminal";
import { Logins } from "../logins";
import { fingerprintOf, pin } from "../trust";
import { hasSerial, type Identity, Redfish } from "./bmc";
import type { Facts } from "./facts";
import { INSTALLED } from "./files";
import { withoutFencing } from "./hold";
import { build, Installer } from "./installer";
import { MediaServer } from "./serve";

/** What `host install`, `inspect` and `wipe` share: they boot installers, and ask them. */

/** One host in that work. */
export interface Target {
  readonly host: HostConfig;
  readonly installer: Installer;
  /** Undefined where the operator mounts the medium and switches the power. */
  readonly bmc: Redfish | undefined;
  /** Its installer answers already. */
  readonly isBooted: boolean;
  readonly identity: Identity | undefined;
}

/** What answers at a host's address with its host key. */
export interface Running {
  /** The `rebuild` that `host install` has installed. */
  readonly installed: number | undefined;
  /** The cloud that it is a part of. */
  readonly cloud: string | undefined;
}

export class Session {
  readonly logins: Logins;
  private readonly began = Date.now();

  private constructor(
    readonly cloud: Cloud,
    readonly secrets: StackSecrets,
    readonly known: readonly KnownHost[],
  ) {
    this.logins = new Logins(cloud, secrets);
  }

  /** The cloud counts on its system. `host replace` ends that. */
  isInService(host: HostConfig): boolean {
    return this.known.some(({ name, rebuild }) => name === host.name && rebuild >= host.rebuild);
  }

  static async open(stack: Stack): Promise<Session> {
    const state = await stack.lastUpdate();
    // Hosts are installed before there is a certificate.
    const { cloud } = stack.cloudBeforeTls();
    useTimeFactor(cloud);
    announce(cloud);
    if (cloud.backend !== "inventory")
      throw new Error(`this is for bare metal; the hosts of ${stack.name} are made by ./cloud up`);
    if (stack.secrets().seed === undefined) stack.ensureSeed(state);
    return new Session(cloud, stack.checkedSecrets(state), state.known);
  }

  /** A line of progress. */
  say({ name }: HostConfig, text: string): void {
    const seconds = Math.round((Date.now() - this.began) / 1000);
    const time = `${Math.floor(seconds / 60)}:${String(seconds % 60).padStart(2, "0")}`;
    console.log(`${time.padStart(6)}  ${name}  ${text}`);
  }

  /** Undefined if nothing answers with the host's key. */
  async running(host: HostConfig): Promise<Running | undefined> {
    const command = `cat ${INSTALLED} 2>/dev/null; echo; cat /etc/hosts`;
    try {
      const text = await this.logins.run(host, command);
      return {
        installed: parseInt(text) || undefined,
        cloud: / internal\.([\w.-]+)$/m.exec(text)?.[1],
      };
    } catch (error) {
      if (error instanceof HostError) return undefined;
      throw error;
    }
  }

  /** Asks its BMC, and changes nothing. @throws Error if it is another server, or can't boot the installer. */
  async target(host: HostConfig): Promise<Target> {
    const { cloud, logins, secrets } = this;
    const installer = new Installer(cloud, host, logins);
    const isBooted = await installer.answers();
    const byHand = `run \`./cloud host install ${host.name} --iso ${host.name}.iso\`, boot that file, and run this command again`;
    if (host.bmc?.protocol !== "redfish") {
      if (!isBooted)
        throw new Error(
          `bmc: expected one with Redfish, got ${host.bmc ? "IPMI" : "none"}. Fix: set bmc.protocol, or ${byHand}`,
        );
      return { host, installer, isBooted, bmc: undefined, identity: undefined };
    }
    refuseMissingPasswords(cloud, { ...cloud, hosts: [host] }, secrets.secrets);
    const bmc = new Redfish(
      await this.verifiable(host),
      secrets.secrets![bmcSecret(host.name, host.bmc)]!,
    );
    const identity = await bmc.identity();
    refuseOther(host, identity.serials, `BMC ${host.bmc.address}`);
    if (identity.noMedia && !isBooted)
      throw new Error(`BMC ${host.bmc.address}: ${identity.noMedia}`);
    return { host, installer, isBooted, identity, bmc: identity.noMedia ? undefined : bmc };
  }

  /** At first contact, the stack file gets the fingerprint of the BMC's certificate. */
  private async verifiable(host: HostConfig): Promise<Bmc> {
    if (!isUnverified(host)) return host.bmc!;
    const fingerprint = await fingerprintOf(host.bmc!, answerSeconds(this.cloud));
    this.say(
      host,
      `pinned its BMC's certificate in ${pin(Stack.of(this.cloud), host, fingerprint)}: ${fingerprint}`,
    );
    return { ...host.bmc!, fingerprint };
  }

  /** Boots the installers side by side, and does the work in each. One host's error doesn't stop the others. */
  async inInstallers(
    targets: readonly Target[],
    serve: string | undefined,
    work: (target: Target, facts: Facts, built: string) => Promise<void>,
    { withPlan = false } = {},
  ): Promise<void> {
    const server = new MediaServer(serve);
    const built = await build();
    const all = (): Promise<unknown> =>
      forEach(targets, async (target) => {
        const { host, installer, isBooted } = target;
        if (!isBooted) await this.boot(target, built, server);
        const facts = await (withPlan ? installer.lookWithPlan() : installer.look());
        // Firmware may write a serial number in another way than its BMC. That BMC was checked, and alone got this installer's key.
        if (!installer.isFromBmc) refuseOther(host, facts.serials, "the installer");
        await work(target, facts, built);
      });
    const hosts = targets.map(({ host }) => host);
    try {
      await (this.known.length > 0 ? withoutFencing(this.cloud, this.logins, hosts, all) : all());
    } finally {
      server.close();
    }
  }

  private async boot(
    { bmc, host, installer }: Target,
    built: string,
    server: MediaServer,
  ): Promise<void> {
    const iso = path.join(this.logins.folder, `${host.name}.iso`);
    await installer.writeMedium(built, iso, { isForBmc: true });
    const offer = await server.offer(iso, bmc!.bmc.address);
    let told = Date.now();
    try {
      this.say(host, "boots the installer");
      await bmc!.bootMedium(offer.url);
      await installer.awaitBoot(() => {
        if (Date.now() < told + 60_000) return;
        told = Date.now();
        this.say(
          host,
          `waiting for the installer. Its BMC has read ${Math.round(offer.sent / 2 ** 20)} MiB`,
        );
      });
    } catch (error) {
      if (!offer.stranger) throw error;
      throw new Error(
        `the medium is for ${bmc!.bmc.address} alone, and ${offer.stranger} asked for it. Fix: run this where no NAT or proxy hides the BMC, or use --iso`,
        { cause: error },
      );
    } finally {
      offer.end();
      fs.rmSync(iso);
    }
    // The installer runs in memory.
    await bmc!.do("eject");
  }
}

function refuseOther({ install }: HostConfig, serials: readonly string[], source: string): void {
  if (hasSerial(serials, install!.serial)) return;
  throw new Error(
    `install.serial: expected ${install!.serial}, but ${source} reports ${printable(serials.join(", ")) || "none"}. Fix: check the addresses. If this is the right server, set its serial`,
  );
}

/** For all at once. @throws Error with a line for each host that failed, when all have ended. */
export async function forEach<T extends { readonly host: HostConfig }, R>(
  items: readonly T[],
  work: (item: T) => Promise<R>,
): Promise<R[]> {
  const results = await Promise.allSettled(items.map(work));
  const errors = results.flatMap((result, i) =>
    result.status === "rejected"
      ? (result.reason as Error).message
          .split("\n")
          .map((line) => `${items[i]!.host.name}: ${line}`)
      : [],
  );
  if (errors.length > 0) throw new Error(errors.join("\n"));
  return results.map((result) => (result as PromiseFulfilledResult<R>).value);
}

export function needInstallOption(host: HostConfig): void {
  if (!host.install)
    throw new Error(
      `${host.name} has no option install. Fix: set install.serial and install.disks in its entry (docs/production.md)`,
    );
}
