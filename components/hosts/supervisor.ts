import * as pulumi from "@pulumi/pulumi";
import { remember } from "../util/once";
import { commandPlugin } from "../core/plugin";
import { stretched } from "../core/time";
import { HostWatch, PAUSE, type Watched, type Work } from "./watch";

/** Repeats a remote command whose connection dropped, and ends those that would never end (docs/decisions/0061). */

/** The options of a remote command, with the hooks that watch it. Pulumi calls none of them in a preview. */
export function supervised(
  host: Watched,
  work: Work,
  options: pulumi.CustomResourceOptions,
): pulumi.CustomResourceOptions {
  const run = pulumi.runtime.getMonitor() ?? supervisors;
  if (!supervisors.has(run)) supervisors.set(run, new Supervisor());
  const limit = `${work.seconds}s`;
  return {
    ...options,
    // The plugin stops dialling after it, and nothing else.
    customTimeouts: { create: limit, update: limit },
    hooks: supervisors.get(run)!.hooksFor(host, work, options.hooks),
  };
}

/** By run of Pulumi: a process may have several. */
const supervisors = new WeakMap<object, Supervisor>();

const DROPPED =
  /EOF|connection reset|broken pipe|connection refused|timed out|i\/o timeout|no route to host|network is unreachable|remote command exited without exit status|deadline exceeded/i;
const RETRIES = 3;

const ENDING =
  "To end these steps, the program ends the plugin command. Ignore Pulumi's report that it exited prematurely";
const STILL_WAITING = "Pulumi still waits for these steps. Fix: press Ctrl-C twice";

/** Whether the newest of these errors (newest first) is worth another try. */
export function isDroppedConnection(errors: readonly string[]): boolean {
  const latest = errors[0] ?? "";
  const failed = latest.includes("Process exited with status");
  return !failed && DROPPED.test(latest) && errors.length <= RETRIES;
}

class Supervisor {
  private readonly hosts = new Map<string, HostWatch>();
  private readonly commands = new Map<string, { host: string; watch: HostWatch; work: Work }>();
  private readonly running = new Set<string>();
  /** When a command began or ended last. */
  private moved = 0;
  private hasGivenUp = false;

  private readonly before = new pulumi.ResourceHook("openstack-ha-begin", async ({ name }) => {
    const { host, watch, work } = this.commands.get(name)!;
    // The plugin would wait for ever for a port that accepts and stays silent.
    if (!work.awaitsBoot && !(await watch.isReady())) throw new Error(`${host} can't be reached`);
    this.begin(name);
  });

  private readonly after = new pulumi.ResourceHook(
    "openstack-ha-end",
    ({ name }) => {
      this.end(name, true);
    },
    // The step has succeeded, also if this program has ended.
    { ignoreErrors: true },
  );

  /** The step's twin on the host ends by itself, and the repeated one finds its work done. What a step reports as failed is final. */
  private readonly onError = new pulumi.ErrorHook(
    "openstack-ha-connection",
    async ({ errors, name }) => {
      // Pulumi also calls it for a failed deletion.
      if (!this.running.has(name)) return false;
      this.end(name, false);
      if (this.hasGivenUp || !isDroppedConnection(errors)) return false;
      // Behind a bastion, the plugin reports a wrong host key and a refused login as EOF.
      if (!(await this.commands.get(name)!.watch.answers())) return false;
      this.begin(name);
      return true;
    },
  );

  hooksFor(
    host: Watched,
    work: Work,
    others: pulumi.ResourceHookBinding = {},
  ): pulumi.ResourceHookBinding {
    const watch = remember(this.hosts, host.name, () => new HostWatch(host));
    this.commands.set(work.name, { host: host.name, watch, work });
    return {
      ...others,
      // Last: no other hook runs after one that fails.
      beforeCreate: [...(others.beforeCreate ?? []), this.before],
      beforeUpdate: [...(others.beforeUpdate ?? []), this.before],
      afterCreate: [this.after, ...(others.afterCreate ?? [])],
      afterUpdate: [this.after, ...(others.afterUpdate ?? [])],
      onError: [this.onError],
    };
  }

  private begin(name: string): void {
    if (this.moved === 0) {
      setInterval(this.giveUpIfStuck, (1000 * stretched(PAUSE)) / 3).unref();
      this.endWithInterruption();
    }
    const { watch, work } = this.commands.get(name)!;
    this.running.add(name);
    this.moved = performance.now();
    watch.begin(work);
  }

  private end(name: string, hasSucceeded: boolean): void {
    this.running.delete(name);
    this.moved = performance.now();
    this.commands.get(name)!.watch.end(name, hasSucceeded);
  }

  /** The plugin's end fails all of its commands, so it waits until the other hosts have done what they can. */
  private readonly giveUpIfStuck = (): void => {
    if (this.hasGivenUp || performance.now() - this.moved < 1000 * stretched(PAUSE)) return;
    const errors = [...this.hosts.values()].map((each) => each.errors);
    if (!errors.every((each) => each !== undefined) || this.running.size === 0) return;
    const plugin = commandPlugin();
    if (plugin?.runsLocalCommand) return;
    this.hasGivenUp = true;
    const told = errors.flat().map((error) => pulumi.log.error(error));
    told.push(pulumi.log.warn(plugin ? ENDING : STILL_WAITING));
    void Promise.all(told).then(() => plugin?.end());
  };

  /** At Ctrl-C, Pulumi ends this program and waits for the steps: without a watch, and to the end of each bundle. */
  private endWithInterruption(): void {
    for (const signal of ["SIGINT", "SIGTERM"] as const) {
      process.prependOnceListener(signal, () => {
        if (this.running.size > 0) commandPlugin()?.end();
        if (process.listenerCount(signal) === 0) process.kill(process.pid, signal);
      });
    }
  }
}
