import { spawnSync } from "node:child_process";
import * as fs from "node:fs";
import * as path from "node:path";
import test, { type ExecutionContext } from "ava";
import { scriptPath } from "../../components/util/paths";
import { MIB, rawDisk, scratch, World } from "./support/world";

// The conversion, with stand-ins for virt-v2v and virt-customize, and the script that runs inside a server.

/** Each writes a KiB to each overlay, after it has read the disk through it. */
function converters(t: ExecutionContext, ending = ""): void {
  const at = scratch(t);
  fs.chmodSync(at(""), 0o755);
  const script = (overlays: string, kib: number): string => `#!/bin/bash -e
((EUID)) && [[ -z \${VSPHERE_PASSWORD-} ]] || { echo privileged >&2; exit 1; }
for file in $(${overlays} | grep -o "/[^ ']*qcow2"); do
  qemu-io -f qcow2 -c "read -P 0 0 8" -c "write -P ${kib} ${kib}k 1k" "$file"
  ! qemu-io -f raw -c "write 0 1k" "nbd+unix:///?socket=\${file%qcow2}nbd" 2>/dev/null || exit
done
${ending}
`;
  fs.writeFileSync(at("nbdkit"), "");
  fs.writeFileSync(at("virt-v2v-in-place"), script('cat "${!#}"', 1), { mode: 0o755 });
  fs.writeFileSync(
    at("virt-customize"),
    script(`grep -qx "PORTS='52:54:00:00:00:01 - 192.0.2.10'" "\${!#}" && echo "$@"`, 2),
    { mode: 0o755 },
  );
  const { PATH } = process.env;
  Object.assign(process.env, { PATH: `${at("")}:${PATH!}`, VSPHERE_PASSWORD: "secret" });
  t.teardown(() => void (process.env.PATH = PATH));
}

async function start(t: ExecutionContext) {
  const world = await World.start(t);
  const raws = [rawDisk(world.at("web.raw"), 4), rawDisk(world.at("data.raw"), 4)];
  const plan = await world.plan(raws, { network: "lan" });
  const server = Object.assign(plan.projects[0]!.servers[0]!, { adjust: true, convert: true });
  Object.assign(server.ports[0]!, { mac: "52:54:00:00:00:01", addresses: ["192.0.2.10"] });
  return { plan, raws, world };
}

test.serial(
  "converters run without privileges, once, and change the volumes but not the source",
  async (t) => {
    converters(t);
    const { plan, raws, world } = await start(t);
    const before = raws.map((raw) => fs.readFileSync(raw));
    world.cloud.losesAnswer = (request) => request.includes(`-copied":"${4 * MIB}`);
    await t.throwsAsync(world.run(plan), { message: /the answer was lost/ });
    world.cloud.losesAnswer = () => false;
    await world.run(plan);
    t.is(world.said.filter((line) => line === "web: converting").length, 1);
    for (const [i, bytes] of before.entries()) {
      t.true(fs.readFileSync(raws[i]!).equals(bytes));
      fs.writeFileSync(world.at("expected"), bytes.fill(1, 1024, 2048).fill(2, 2048, 3072));
      t.true(world.cloud.holds(`web-${i}`, world.at("expected")));
    }
    t.deepEqual(fs.readdirSync(world.at("work")), []);
  },
);

test.serial("two imports convert servers with the same id at once", async (t) => {
  const arrived = scratch(t)("");
  fs.chmodSync(arrived, 0o777);
  converters(
    t,
    `touch "${arrived}/\${PWD##*/}"
timeout 60 sh -c 'until [ $(ls ${arrived} | wc -l) = 2 ]; do sleep 0.1; done'`,
  );
  const imports = [await start(t), await start(t)];
  for (const { plan } of imports) Object.assign(plan.projects[0]!.servers[0]!, { id: "vm-1" });
  await Promise.all(imports.map(({ plan, world }) => world.run(plan)));
  for (const { world } of imports) t.is(world.cloud.all("volumes").length, 2);
});

test.serial("a converter's complaint is the error, and no volume is created", async (t) => {
  converters(
    t,
    "echo 'inspection could not detect the source guest' >&2; echo 'If reporting bugs' >&2; exit 1",
  );
  const { plan, world } = await start(t);
  await t.throwsAsync(world.run(plan), {
    message:
      /^virt-v2v-in-place failed for web: inspection could not detect the source guest\. Fix: /,
  });
  t.deepEqual(world.cloud.all("volumes"), []);
});

function adjust(t: ExecutionContext, files: Record<string, string>, ports: string) {
  const at = scratch(t);
  for (const [name, content] of Object.entries(files)) {
    fs.mkdirSync(path.dirname(at(name)), { recursive: true });
    fs.writeFileSync(at(name), content);
  }
  const { status, stderr } = spawnSync(scriptPath("import/adjust.sh"), {
    encoding: "utf8",
    env: { PATH: process.env.PATH, PORTS: ports, ROOT: at("") },
  });
  const rules = fs.readFileSync(at("etc/udev/rules.d/70-imported-net.rules"), "utf8");
  return {
    at,
    status,
    stderr,
    names: [...rules.matchAll(/address}=="(.*)", NAME="(.*)"/g)].map(
      ([, mac, name]) => `${mac!} ${name!}`,
    ),
  };
}

const TWO = "aa:01 - 192.0.2.1\naa:02 - 192.0.2.10";
const INTERFACES =
  "auto lo\niface lo inet loopback\niface ens224 inet static\n  address 192.0.2.10/24\n# address 192.0.2.1\n\niface ens192 inet static\n\taddress 192.0.2.1\n";

for (const [what, files] of Object.entries({
  ifupdown: { "etc/network/interfaces": INTERFACES },
  netplan: {
    "etc/netplan/1.yaml":
      "network:\n  ethernets:\n    ens224:\n      addresses:\n      - 192.0.2.10/24\n\n    ens192:\n      addresses: [192.0.2.1/24]\n  vlans:\n    v:\n      addresses: [192.0.2.10/24]\n",
  },
  "ifcfg and NetworkManager": {
    "etc/sysconfig/network-scripts/ifcfg-a": 'IPADDR=192.0.2.1\nDEVICE="ens192"\n',
    "etc/NetworkManager/system-connections/b c.nmconnection":
      "[connection]\ninterface-name=ens224\n[ipv4]\naddress1=192.0.2.10/24\n",
  },
  networkd: {
    "etc/systemd/network/a.network": "[Match]\nName=ens192\n[Network]\nAddress=192.0.2.1/24\n",
    "etc/systemd/network/b.network": "[Match]\nName=ens224\nMACAddress=AA:02\n",
  },
}))
  test(`interfaces keep their names with ${what}`, (t) => {
    t.deepEqual(adjust(t, files, TWO).names, ["aa:01 ens192", "aa:02 ens224"]);
  });

test("one port gets the only name, and of several names the plan has to choose", (t) => {
  t.deepEqual(adjust(t, { "etc/network/interfaces": "iface ens18 inet dhcp\n" }, "aa:01 -").names, [
    "aa:01 ens18",
  ]);
  const files = { "etc/network/interfaces": INTERFACES };
  t.like(adjust(t, files, "aa:01 -"), {
    status: 1,
    stderr:
      "can't tell whether aa:01 is ens192 or ens224. Fix: set interface for this port in the plan\n",
  });
  t.deepEqual(adjust(t, files, "aa:01 ens224").names, ["aa:01 ens224"]);
  t.like(adjust(t, {}, TWO), { status: 0, names: [] });
});

test("a UEFI system gets a fallback loader, unless it has one", (t) => {
  const files = {
    "boot/efi/EFI/debian/shimx64.efi": "shim",
    "boot/efi/EFI/debian/grubx64.efi": "grub",
  };
  const loaders = (more = {}): string[] => {
    const folder = adjust(t, { ...files, ...more }, "").at("boot/efi/EFI/BOOT");
    return fs.readdirSync(folder).map((name) => fs.readFileSync(path.join(folder, name), "utf8"));
  };
  t.deepEqual(loaders(), ["shim", "grub"]);
  t.deepEqual(loaders({ "boot/efi/EFI/BOOT/BOOTX64.EFI": "own" }), ["own"]);
});
