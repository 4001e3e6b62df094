import * as os from "node:os";
import type { Stack } from "../project/open";
import { hasCompute } from "../../components/core/catalogue";
import { dashboardUrl } from "../../components/core/url";
import { announce } from "../terminal";

export function run(stack: Stack): void {
  const cloud = stack.cloud();
  announce(cloud);
  if (!hasCompute(cloud)) throw new Error("a cloud of controllers alone has no dashboard");
  const url = dashboardUrl(cloud);
  console.log(`address   ${url}
user      admin
password  ${stack.outputs().adminPassword}

If your browser is on another machine, it reaches the address through this one:
  ssh -N -D 1080 ${os.userInfo().username}@${os.hostname()}
  chromium --proxy-server=socks5://localhost:1080 ${url}`);
}
