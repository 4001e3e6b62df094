import { X509Certificate } from "node:crypto";
import { needHostFiles } from "../../components/access/ssh";
import { stuckWork } from "../operations/stuck";
import { stackCloud } from "../project/stack";
import { healthWithin, table } from "../../components/guards/health";
import { announce } from "../terminal";
import { FOUND_PROBLEM } from "../program";

const WEEK_MS = 7 * 24 * 3600 * 1000;

interface Options {
  readonly json?: boolean;
  readonly wait: number;
}

export async function run(stack: string, { json, wait }: Options): Promise<number> {
  const cloud = stackCloud(stack);
  announce(cloud);
  needHostFiles(stack);
  const health = await healthWithin(cloud, wait, console.error);
  console.log(json ? JSON.stringify(health, null, 1) : table(cloud, health));
  for (const line of await stuckWork(cloud, health)) (json ? console.error : console.log)(line);
  const ends = cloud.tls && new X509Certificate(cloud.tls.certificate).validTo;
  const isOld = ends !== undefined && Date.parse(ends) < Date.now() + WEEK_MS;
  if (isOld) console.error(`the certificate of the public VIP ends on ${ends}. Fix: renew it`);
  return !isOld && health.every(({ ok }) => ok) ? 0 : FOUND_PROBLEM;
}
