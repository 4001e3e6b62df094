import * as fs from "node:fs";
import * as command from "@pulumi/command";
import * as pulumi from "@pulumi/pulumi";
import type { Connection } from "../../../components/access/probe";
import type { Cloud } from "../../../components/config";
import { bundleText } from "../../../components/core/bundle";
import { sortedJson } from "../../../components/core/document";
import { Journal } from "../../../components/core/journal";
import { Library } from "../../../components/core/shared";
import { Step } from "../../../components/engine/step";
import { useTimeFactor } from "../../../components/core/time";
import { connectionDefaults, type Host } from "../../../components/core/host";
import { installRunner } from "../../../components/hosts/runner";
import { SharedTexts } from "../../../components/hosts/shared-texts";
import { supervised } from "../../../components/hosts/supervisor";

// A Pulumi program with the product's runner and steps, and no cloud. It reads steps.json.

export interface Plan {
  /** Below 1, the program loses its patience sooner than any cloud's. */
  readonly timeFactor: number;
  readonly hosts: Readonly<Record<string, HostPlan>>;
}

export interface HostPlan {
  readonly connection: Connection;
  /** The scripts of its steps, which run in this order. A list is a bundle. */
  readonly steps: readonly (string | readonly string[])[];
  /** What the program believes the host gives a step. */
  readonly timeout?: number;
  /** Instead of steps: a command like the one that waits for a new virtual machine. */
  readonly boot?: { readonly command: string; readonly seconds: number };
}

const plan = JSON.parse(fs.readFileSync("steps.json", "utf8")) as Plan;
useTimeFactor(plan);
const journal = new Journal({ resources: [], pending: [] });
const parent = new pulumi.ComponentResource("test:index:Steps", "steps");
const shared = new SharedTexts({} as Cloud, new Library([], ""), () => parent);
const limits = connectionDefaults({ timeFactor: 1 });

for (const [name, { boot, connection, steps, timeout = 600 }] of Object.entries(plan.hosts)) {
  const { proxy } = connection;
  const host = {
    name,
    ...{ roles: ["controller"], ssh: { user: "root" }, rebuild: 0, up: [] },
    connection: { ...limits, ...connection, ...(proxy && { proxy: { ...limits, ...proxy } }) },
  } as unknown as Host;
  const documentOf = (script: string, i: number) => ({
    step: { service: `demo${i}`, stage: "start", host: name, timeout: 600 },
    script,
  });
  if (boot) {
    const work = {
      name: `boot-${name}`,
      seconds: boot.seconds,
      usesRunner: false,
      awaitsBoot: true,
    };
    const inputs = { connection: host.connection, create: boot.command };
    new command.remote.Command(work.name, inputs, supervised(host, work, { parent }));
    continue;
  }
  let last: pulumi.Resource = installRunner(host, journal, shared, parent);
  for (const [i, each] of steps.entries()) {
    const stdin =
      typeof each === "string"
        ? sortedJson(documentOf(each, i))
        : bundleText(each.map((script, j) => ({ document: documentOf(script, j), run: 1 })));
    last = new Step(`step${i}-${name}`, { host, stdin, timeout }, { dependsOn: last });
  }
}
