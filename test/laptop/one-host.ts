import test from "ava";
import { removeAndAddHeat } from "../cloud/removal";
import { openLab, run, printed } from "../support/lab";
import { eventually, OpenStack, type Thing } from "../../components/access/openstack";
import { scratch, STACK } from "./support/cloud";

test.serial(
  "laptop: one host is a whole cloud, whose servers keep what they write to a volume",
  async (t) => {
    await printed("config set services [heat]");
    t.is(await scratch.cloud("up"), 0);
    t.regex(scratch.console, /openstack-ha-first-two has read it/);
    t.regex(scratch.console, /is ready\. To start a server/);
  },
);

test.serial("laptop: a removed service stops, and comes back with its data", (t) =>
  removeAndAddHeat(t, openLab(STACK), scratch.config),
);

test.serial("laptop: a server starts again after a reboot of the host", async (t) => {
  const [, address] = /^log in +ssh .*@(\S+)/m.exec(await printed("launch web"))!;
  await printed("host reboot one");
  t.regex(await printed("ssh one journalctl -u libvirt-guests"), /Shutdown of guest \S+ complete/);
  t.truthy(
    await eventually("an answer of the server", 300, () => run("ping", ["-c1", address!], 20)),
  );
});

test.serial(
  "laptop: the host is reinstalled only when it is off, and is an empty cloud then",
  async (t) => {
    await printed("host replace one");
    await t.throwsAsync(printed("up"), { message: /has the only copy of the cloud's databases/ });
    await printed("lab power off one");
    t.is(await scratch.cloud("up", "--skip-first-server"), 0);
    const api = await OpenStack.admin(openLab(STACK).outputs);
    t.deepEqual(await api.get("compute", "/servers", "servers"), []);
    t.like(await api.get<Thing[]>("image", "/v2/images", "images"), [{ name: "test" }]);
    t.regex(await printed("preview"), /^0 changes$/m);
  },
);
