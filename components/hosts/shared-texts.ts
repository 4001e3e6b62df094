import { setTimeout } from "node:timers/promises";
import * as command from "@pulumi/command";
import * as pulumi from "@pulumi/pulumi";
import { isUnreached, onHost } from "../access/ssh";
import type { Cloud, HostConfig } from "../config";
import { remember } from "../util/once";
import { type Library, namedIn, SHARED, SHARED_FOLDER } from "../core/shared";
import { quoted } from "../util/text";

/** Puts the shared texts into the plan, and brings them to a host just before the command that names them. */
export class SharedTexts {
  private resource: pulumi.Resource | undefined;
  private readonly hooks = new Map<string, pulumi.ResourceHook>();

  constructor(
    private readonly cloud: Cloud,
    readonly library: Library,
    private readonly parent: () => pulumi.Resource,
  ) {}

  /** What a command with this input waits for: the state has a text before anything that names it. */
  before(stdin: string): pulumi.Resource[] {
    if (namedIn(stdin).length === 0) return [];
    this.resource ??= new command.local.Command(
      SHARED,
      { stdin: this.library.text },
      { parent: this.parent() },
    );
    return [this.resource];
  }

  hooksFor(host: HostConfig, stdin: string): pulumi.ResourceHookBinding {
    if (namedIn(stdin).length === 0) return {};
    const hook = remember(
      this.hooks,
      host.name,
      () =>
        new pulumi.ResourceHook(`openstack-ha-texts-${host.name}`, ({ newInputs }) =>
          this.send(host, namedIn(newInputs?.stdin)),
        ),
    );
    return { beforeCreate: [hook], beforeUpdate: [hook] };
  }

  private async send(host: HostConfig, digests: readonly string[]): Promise<void> {
    const input = [
      `set -e; umask 077; mkdir -p ${SHARED_FOLDER}; cd ${SHARED_FOLDER}`,
      "find . -type f -mtime +7 -delete",
      ...digests.map(
        (name) => `printf %s ${quoted(this.library.texts.get(name)!)} >new.$$; mv new.$$ ${name}`,
      ),
      "",
    ].join("\n");
    for (let tries = 1; ; tries++) {
      try {
        await onHost(this.cloud.stack, host, "sh -s texts", { input, limitSeconds: 120 });
        return;
      } catch (error) {
        if (!isUnreached(error) || tries === TRIES)
          throw new Error(
            `expected ${host.name} to take the files of its steps, got: ${(error as Error).message}. Fix: see that it is up, then run ./cloud up again`,
            { cause: error },
          );
        await setTimeout(PAUSE_MS);
      }
    }
  }
}

/** A silent host gets about as long as a step gives it. */
const [TRIES, PAUSE_MS] = [4, 5000];
