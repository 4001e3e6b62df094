import test from "ava";
import { eventually } from "../../components/access/openstack";
import { onHost } from "../../components/access/ssh";
import { scriptFile } from "../../components/core/document";
import { site } from "./support/lab";

// A server's port that goes down comes up again, and fencing gives up on a silent BMC.

test.serial("a guest's port that is taken down comes up again", async (t) => {
  const host = site.lab.cloud.hosts.find(({ roles }) => roles.includes("compute"))!;
  const run = (command: string): Promise<string> =>
    onHost(site.stack, host, command, { limitSeconds: 20 });
  await run("ip tuntap add dev taptest mode tap && ip link set dev taptest up");
  t.teardown(() => run("ip tuntap del dev taptest mode tap"));
  await run("ip link set dev taptest down");
  const up = async (): Promise<string | undefined> =>
    (await run("ip -oneline link show up dev taptest")) || undefined;
  t.truthy(await eventually("the port to be up", 10, up));
});

test.serial("fencing gives up on a Redfish BMC that doesn't answer", async (t) => {
  const host = site.lab.cloud.hosts.find(({ roles }) => roles.includes("controller"))!;
  const silent = 'import socket; bmc = socket.create_server(("127.0.0.1", 18443))';
  const input = `${silent}\n${scriptFile("pacemaker/fence_redfish_timeout")}`;
  const command = "python3 - --ip 127.0.0.1:18443 --username a --password b --action off 2>&1";
  t.regex(
    await onHost(site.stack, host, command, { input, good: [1], limitSeconds: 60 }),
    /timed out/,
  );
});
