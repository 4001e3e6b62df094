import { readPlan } from "../../../cli/import/plan";
import { runImport } from "../../../cli/import/run";
import type { Ceph } from "../../../cli/import/target/ceph";
import { OpenStack } from "../../../components/access/openstack";
import { PASSWORD } from "./cloud/keystone";

/** An import in a process that a test can kill. */

async function main(url: string, file: string, folder: string, ceph: string): Promise<void> {
  const admin = await OpenStack.admin({ authUrl: `${url}/identity/v3`, adminPassword: PASSWORD });
  const request = {
    plan: readPlan(file),
    servers: [],
    folder,
    approve: () => Promise.resolve(true),
  };
  await runImport({ admin, ceph: JSON.parse(ceph) as Ceph, say: console.log }, request);
}

void main(...(process.argv.slice(2) as [string, string, string, string]));
