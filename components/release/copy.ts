import * as command from "@pulumi/command";
import * as pulumi from "@pulumi/pulumi";
import type { Cloud } from "../config";
import { scriptCommand } from "../util/paths";
import { quoted } from "../util/text";
import { type Host, withMachine } from "../core/host";
import { fixesFromProgram, hasOwnLock, lockFromProgram, prefix, shippedLock } from "./environment";

/** Sends the release's environment to a host. The first copy builds it, on the machine that runs Pulumi. */
export function copyEnvironment(
  cloud: Cloud,
  host: Host,
  options: pulumi.CustomResourceOptions,
): pulumi.Resource {
  const lock = hasOwnLock(cloud)
    ? quoted(lockFromProgram(cloud))
    : scriptCommand(shippedLock(cloud));
  const fixes = fixesFromProgram(cloud).map(quoted);
  const limit = `${60 * cloud.timeFactor}m`;
  return new command.local.Command(
    `release-copy-${host.name}`,
    {
      create: [scriptCommand("release/send.py"), prefix(cloud), lock, ...fixes].join(" "),
      stdin: pulumi.secret(pulumi.jsonStringify(host.connection)),
      addPreviousOutputInEnv: false,
    },
    { ...options, ...withMachine(host), customTimeouts: { create: limit, update: limit } },
  );
}
