import { cephDevices, shortName } from "../../../components/config/hosts";
import { isEmptied } from "../../../components/config/storage";
import { noteWipe } from "../../../components/procedures/note-exposures";
import { ask, knownHost } from "../../terminal";
import { diskAt, missingDisk } from "./judge";
import { forEach, needInstallOption, Session } from "./session";
import type { Stack } from "../../project/open";

/** `./cloud host wipe`: a host that the cloud doesn't need is as empty as it came. */

export interface WipeOptions {
  readonly serve?: string;
  readonly yes?: boolean;
}

/** @returns false if the operator said no. */
export async function wipe(
  stack: Stack,
  name: string,
  { serve, yes }: WipeOptions,
): Promise<boolean> {
  const session = await Session.open(stack);
  const host = knownHost(session.cloud, name);
  needInstallOption(host);
  const known = session.known.find((each) => each.name === host.name);
  if (known && !isEmptied(known))
    throw new Error(
      `${host.name} is in service. Fix: run \`./cloud host retire ${host.name}\` and \`./cloud up\` first`,
    );
  // Without a state, a running cloud looks like one that was destroyed.
  const cloud = known ? undefined : (await session.running(host))?.cloud;
  const targets = await forEach([{ host }], () => session.target(host));
  const paths = [...host.install!.disks, ...cephDevices(host)];
  console.log(
    [
      `${host.name} (${host.install!.serial}) is switched off, and loses all data on:`,
      ...paths,
    ].join("\n  "),
  );
  if (cloud && yes)
    throw new Error(
      `${host.name} still runs the cloud ${cloud}, which Pulumi's state doesn't know. Fix: switch it off first, or leave out --yes`,
    );
  if (cloud) console.log(`It still runs the cloud ${cloud}.`);
  if (!yes && !(await ask(`To go on, type ${host.name}:`, new RegExp(`^${host.name}$`, "i"))))
    return false;

  await session.inInstallers(targets, serve, async ({ bmc, installer }, facts) => {
    // A logical volume for an OSD's database has no disk of its own.
    const missing = paths.filter((path) => !diskAt(facts, path) && path.startsWith("/dev/disk/"));
    if (missing.length > 0)
      throw new Error(
        [...missing.map((path) => missingDisk("disks", path, facts)), "Nothing was erased"].join(
          "\n",
        ),
      );
    // Of a partition for an OSD's database, the rest of its disk stays.
    const devices = paths.filter((path) => diskAt(facts, path));
    session.say(host, `erases ${devices.join(", ")}`);
    await installer.write(["erase", ...devices]);
    await installer.write(["forget"]);
    await (bmc ? bmc.do("off") : installer.write(["poweroff"]));
    installer.forget();
    session.say(host, "is empty and off");
  });
  if (!known) return true;
  await noteWipe(session.cloud, host.name, known);
  console.log(`Now remove ${host.name} from hosts, and run ./cloud up.`);
  return true;
}

/** `./cloud host wipe --done`. Of a host in service, it means the disks that were replaced. */
export async function noteErased(stack: Stack, given: string): Promise<number> {
  const { cloud, known } = await Session.open(stack);
  const name = shortName(given);
  const leaving = known.find(
    (each) => each.name === name && (isEmptied(each) || each.state === "absent"),
  );
  if (!(await noteWipe(cloud, name, leaving)) && !leaving)
    throw new Error(
      `the cloud has noted no former disk of ${name}. Fix: use the name that ./cloud status shows`,
    );
  console.log(`The cloud counts the former disks of ${name} as erased.`);
  return 0;
}
