import { execFileSync, spawnSync } from "node:child_process";
import * as fs from "node:fs";
import * as path from "node:path";
import test, { type ExecutionContext } from "ava";
import * as yaml from "yaml";
import { tryConverters } from "../../cli/import/convert";
import { scriptPath } from "../../components/util/paths";
import { rawDisk, scratch, World } from "./support/world";

// The conversion, with stand-ins for virt-v2v and virt-customize, and the script that runs inside a server.

const system = (name: string, osinfo = "unknown"): string =>
  `<operatingsystem><root>/dev/sda1</root><name>${name}</name><arch>x86_64</arch><osinfo>${osinfo}</osinfo></operatingsystem>`;

function setEnvironment(t: ExecutionContext, variables: Record<string, string>): void {
  for (const [name, value] of Object.entries(variables)) {
    const before = process.env[name];
    process.env[name] = value;
    t.teardown(() => void (process.env[name] = before ?? ""));
  }
}

/** Each writes a KiB to each overlay, after it has read the disk through it. */
function converters(t: ExecutionContext, ending = "", systems = system("linux")): void {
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
  fs.writeFileSync(
    at("virt-inspector"),
    `#!/bin/sh\necho '<operatingsystems>${systems}</operatingsystems>'`,
    { mode: 0o755 },
  );
  setEnvironment(t, { PATH: `${at("")}:${process.env.PATH!}`, VSPHERE_PASSWORD: "secret" });
}

async function start(t: ExecutionContext) {
  const world = await World.start(t);
  const raws = [rawDisk(world.at("web.raw"), 4), rawDisk(world.at("data.raw"), 4)];
  const plan = await world.plan(raws, { network: "lan" });
  const server = Object.assign(plan.projects[0]!.servers[0]!, { adjust: true, convert: true });
  Object.assign(server.ports[0]!, { mac: "52:54:00:00:00:01", addresses: ["192.0.2.10"] });
  return { plan, raws, server, world };
}

test.serial(
  "converters run without privileges, once, and change the volumes but not the source",
  async (t) => {
    converters(t);
    const { plan, raws, world } = await start(t);
    const before = raws.map((raw) => fs.readFileSync(raw));
    world.cloud.losesAnswer = (request) => request.includes("os-set_bootable");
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

for (const warning of [
  "warning: there are no virtio drivers available for this version of Windows (10.0 x86_64).\n\nThe guest will use others.",
  "warning: there is no virtio block device driver for this version of Windows",
  "warning: there is no virtio \nnetwork driver for this version of Windows",
  "This guest does not have virtio drivers installed.",
])
  test.serial(`a conversion fails with ${warning.slice(0, 45).replace("\n", "")}`, async (t) => {
    converters(t, `echo 'virt-v2v-in-place: ${warning}'`);
    const { plan, world } = await start(t);
    await t.throwsAsync(world.run(plan), {
      message: /^web lacks virtio drivers after its conversion: virt-v2v-in-place: .*\. Fix: /,
    });
    t.deepEqual(world.cloud.all("volumes"), []);
  });

test.serial("the converters' other warnings reach the user", async (t) => {
  converters(
    t,
    `echo "[   1.0] Opening
\${0##*/}: warning: fstab names sdz.

Look at it.
[  12.3] Closing
\${0##*/}: This guest has virtio drivers installed."`,
  );
  const { plan, world } = await start(t);
  await world.run(plan);
  t.deepEqual(
    world.said.filter((line) => line.includes("virt-")),
    ["virt-v2v-in-place", "virt-customize"].map(
      (program) => `web: ${program}: warning: fstab names sdz. Look at it.`,
    ),
  );
});

for (const [what, keys, systems] of [
  ["the plan says so", { system: "other" }, system("linux")],
  ["inspection finds FreeBSD", { convert: false }, system("freebsd")],
  ["FreeBSD is beside Linux", { convert: false }, system("linux") + system("freebsd")],
] as const)
  test.serial(`a server is copied unchanged if ${what}`, async (t) => {
    converters(t, "", systems);
    const { plan, raws, server, world } = await start(t);
    Object.assign(server, keys);
    await world.run(plan);
    t.true(world.cloud.holds("web-0", raws[0]!));
    t.regex(world.said.join("\n"), /^web: (.* copied unchanged|not adjusted, .* freebsd)$/m);
  });

for (const [systems, message] of [
  [system("freebsd"), /^web: expected Linux or Windows to convert, got freebsd\. Fix: /],
  ["", /^web: expected Linux or Windows on its disks, got no system/],
] as const)
  test.serial(`the check finds ${systems ? "another system" : "no system"}`, async (t) => {
    converters(t, "", systems);
    const { plan, world } = await start(t);
    await t.throwsAsync(world.run(plan, { approves: false }), { message });
  });

/** A folder like the ISO of virtio-win, with the first boot's service. @returns a function that adds files to it. */
function virtioWin(t: ExecutionContext): (...files: readonly string[]) => void {
  const at = scratch(t);
  fs.chmodSync(at(""), 0o755);
  setEnvironment(t, { VIRTIO_WIN: path.relative(".", at("")), VIRT_TOOLS_DATA_DIR: at("") });
  return (...files) => {
    execFileSync("sh", ["-c", 'for file; do install -D /dev/null "$file"; done', "-", ...files], {
      cwd: at(""),
    });
  };
}

const drivers = (folder: string): string[] => [
  `viostor/${folder}/viostor.sys`,
  `NetKVM/${folder}/netkvm.inf`,
];

test.serial("the check needs all that the Windows on the disk will need", async (t) => {
  converters(t, "", system("windows", "win2k19"));
  const { plan, world } = await start(t);
  const refused = (message: RegExp) => t.throwsAsync(world.run(plan), { message });
  setEnvironment(t, { VIRTIO_WIN: world.at("none.iso") });
  await refused(/^web: Windows needs virtio drivers, and there is no .*none\.iso\. Fix: /);
  const add = virtioWin(t);
  add(...drivers("2k22/amd64"), ...drivers("2k19/x86"));
  await refused(/has no disk driver for Windows 2k19 \(amd64\)\. Fix: /);
  add(drivers("2k19/amd64")[0]!);
  await refused(/has no network driver for Windows 2k19/);
  add(...drivers("2k19/amd64"));
  await refused(/^web: Windows needs .*rhsrvany\.exe/);
  t.deepEqual(world.cloud.changes, []);
  add("rhsrvany.exe");
  await world.run(plan);
  t.true(world.said.includes("web: not adjusted, because its disks have windows"));
});

test.serial("a Windows that still runs is checked by its source's description", async (t) => {
  converters(t, "", "");
  virtioWin(t)("rhsrvany.exe", ...["w11", "2k22"].flatMap((each) => drivers(`${each}/amd64`)));
  const { server, world } = await start(t);
  const disks = [{ ...server.disks[0]!, from: { vm: "vm-1", path: "web.vmdk" } }];
  const check = (systemVersion?: string): Promise<void> =>
    tryConverters([{ ...server, disks, system: "windows", systemVersion }], world.say);
  for (const word of ["windows2019srvNext_64Guest", "Windows11_64", "2k22"]) await check(word);
  t.notRegex(world.said.join(), /drivers/);
  await t.throwsAsync(check("windows2019srv_64Guest"), { message: /Windows 2k19 \(amd64\)/ });
  await t.throwsAsync(check("windows9Guest"), { message: /Windows w10 \(x86\)/ });
  await t.throwsAsync(check("win11"), { message: /Windows 2k25 .* one of w11, 2k22, 2k25 / });
  await check();
  t.regex(world.said.at(-1)!, /^web: not checked: whether the virtio drivers fit/);
  converters(t, "", "'; echo supermin exited >&2; exit 1; '");
  await t.throwsAsync(check("2k22"), { message: /^the converters' VM doesn't start: supermin/ });
});

function adjust(t: ExecutionContext, files: Record<string, string>, ports: string, hasKey = "") {
  const at = scratch(t);
  for (const [name, content] of Object.entries(files)) {
    fs.mkdirSync(path.dirname(at(name)), { recursive: true });
    fs.writeFileSync(at(name), content);
  }
  const { status, stderr } = spawnSync(scriptPath("import/adjust.sh"), {
    encoding: "utf8",
    env: { PATH: process.env.PATH, HAS_KEY: hasKey, PORTS: ports, ROOT: at("") },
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

test("cloud-init keeps the host name, passwords and host keys of a server that has run", (t) => {
  const image = {
    "etc/cloud/cloud.cfg": "system_info:\n  default_user:\n    # The account\n    name: debian\n",
    "etc/cloud/cloud.cfg.d/README": "",
    "etc/shadow": "root:$y$1:\ndebian:!$y$2:\n",
  };
  const settings = (files: Record<string, string>, hasKey = ""): unknown => {
    const folder = adjust(t, { ...image, ...files }, "", hasKey).at("etc/cloud/cloud.cfg.d");
    const texts = fs.readdirSync(folder).map((name) => fs.readFileSync(path.join(folder, name)));
    return yaml.parse(texts.join(""));
  };
  const used = { "var/lib/cloud/instances/old/sem": "" };
  const kept = { preserve_hostname: true, ssh_deletekeys: false, ssh_pwauth: "unchanged" };
  t.is(settings({}), null);
  t.deepEqual(settings(used), { ...kept, users: [] });
  t.deepEqual(settings(used, "yes"), kept);
  t.deepEqual(settings({ ...used, "etc/shadow": "debian:$y$2:\n" }, "yes"), {
    ...kept,
    system_info: { default_user: { lock_passwd: false } },
  });
});
