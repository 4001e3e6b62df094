import type { Cloud } from "../config";
import { TLS_STAGES } from "../config/security";
import { Journal } from "../core/journal";
import { deployedCloud, type State } from "../core/state";
import { ROTATION_STEPS, TLS_STEPS } from "../core/tls-stages";
import { knownHosts } from "./host-life";

/** A running cloud moves to TLS, and to a new seed, one finished step at a time. */

type Security = Pick<Cloud["security"], "generation" | "rotation" | "tls">;

/** What the last update wanted. Undefined for a new cloud. */
export function deployedSecurity(state: State): Security | undefined {
  if (knownHosts(state.resources).length === 0) return undefined;
  return deployedCloud(state.resources)?.security ?? { generation: 1, tls: "off" };
}

const seedStep = ({ generation, rotation }: Security): number =>
  3 * generation + [undefined, "offered", "used"].indexOf(rotation);

export function securityRefusals(cloud: Cloud, state: State): string[] {
  const [was, now] = [deployedSecurity(state), cloud.security];
  if (!was) return [];
  if (deployedCloud(state.resources)?.ceph?.encrypt && !cloud.ceph.encrypt)
    return ["ceph.encrypt: encrypted OSDs stay so. Fix: set it to true"];
  const tls = TLS_STAGES.indexOf(now.tls) - TLS_STAGES.indexOf(was.tls);
  const seed = seedStep(now) - seedStep(was);
  if (seed < 0 || seed > 1)
    return [
      `security: the cloud has the seed ${was.generation}${was.rotation ? `, with the rotation at ${was.rotation}` : ""}. Fix: use the stack file of the last up, and change the seed with ./cloud secret rotate --all`,
    ];
  if (tls > 1)
    return [
      `security.tls: a running cloud takes one step for each up, and this one is at ${was.tls}. Fix: set it to ${TLS_STAGES[TLS_STAGES.indexOf(was.tls) + 1]!}`,
    ];
  if (tls < 0 && was.tls !== "offered")
    return [`security.tls: there is no way back from ${was.tls}. Fix: set it to ${was.tls}`];
  if (tls <= 0 && seed === 0) return [];
  if (tls !== 0 && (now.rotation ?? was.rotation))
    return [`security.tls: it can't change together with the seed. Fix: set it to ${was.tls}`];
  return stepRefusals(cloud, state);
}

/** Every host has to take every step. But one that dies during a rotation must not keep the leaked secrets valid. */
export function stepRefusals({ hosts }: Cloud, state: State): string[] {
  const absent = [...hosts, ...(deployedCloud(state.resources)?.hosts ?? [])].find(
    (host) => host.state === "absent",
  );
  if (absent && !deployedSecurity(state)?.rotation)
    return [
      `security: ${absent.name} is absent, and would miss a step. Fix: bring it back or remove it, in an up of its own`,
    ];
  return new Journal(state).lastFinished
    ? []
    : ["security: the last up has not finished. Fix: run ./cloud up without this change first"];
}

/** What this update does, for the preview. */
export function securityLines({ security: now }: Cloud, state: State): string[] {
  const was = deployedSecurity(state) ?? now;
  return [
    ...(was.tls === now.tls ? [] : [`security.tls ${now.tls}: ${TLS_STEPS[now.tls]}`]),
    ...(was.rotation === now.rotation
      ? []
      : [`new seed: ${ROTATION_STEPS[now.rotation ?? "done"]}`]),
  ];
}
