import * as fs from "node:fs";
import * as path from "node:path";
import { OpenStack } from "../components/access/openstack";
import { onHost } from "../components/access/ssh";
import { hostsWith } from "../components/config";
import { PYTHON_PATH } from "../components/core/document";
import { programPath } from "../components/release/environment";
import { quoted } from "../components/util/text";
import { openHealthyLab } from "../test/support/lab";

/** What the audit filter adds to a request. Keystone's are the quickest, so it shows most there. */

async function main(): Promise<void> {
  const { cloud, outputs, stack } = await openHealthyLab();
  const program = quoted(fs.readFileSync(path.join(__dirname, "audit.py"), "utf8"));
  const command = `read -r TOKEN; export TOKEN PYTHONPATH=${PYTHON_PATH} OPENSTACK_HA_PATCHES=api_audit
    cd /; exec setpriv --reuid keystone --regid keystone --init-groups ${programPath(cloud, "python3")} -c ${program}`;
  const input = `${(await OpenStack.admin(outputs)).header}\n`;
  const [host] = hostsWith(cloud, "controller");
  console.log(await onHost(stack, host!, command, { input, limitSeconds: 900 }));
}

void main();
