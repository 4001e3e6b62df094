import type { ChildProcess } from "node:child_process";
import { execFileSync } from "node:child_process";
import * as fs from "node:fs";
import { setTimeout } from "node:timers/promises";
import { eventually } from "../../components/access/openstack";
import { optionsOf } from "../fixtures/config/fixtures";
import {
  attempt,
  boot,
  bootId,
  bootMedium,
  cable,
  cloud,
  diskFile,
  diskPath,
  edit,
  fillIn,
  HOSTS,
  on,
  PASSWORD,
  preinstall,
  shutDown,
  stackText,
  withOptions,
} from "./support/rack";
import { inFolder, once, stage, virsh } from "./support/suite";

// From three empty UEFI machines to a cloud, as docs/production.md says. ../install tests the makers' BMCs.

const PASSED = /all \d+ checks passed/;
const DISCOVER = `init --discover ${HOSTS.map((_, i) => `fence@10.86.9.1${i + 1}`).join(" ")}`;
const OSD = "bluestore block device\n0f5c1a52-1f0e-4a43-9d1c-6f0d2a7b8e11\n";

function isWritten(host: string): boolean {
  const { birthtimeMs, mtimeMs } = fs.statSync(diskFile(host, "a"));
  return mtimeMs > birthtimeMs + 1000;
}
const overwrite = (file: string, text: string): void => {
  fs.writeFileSync(file, text, { flag: "r+" });
};
const beginning = (file: string): string =>
  execFileSync("head", ["-c", "4096", file], { encoding: "utf8" }).replaceAll("\0", "");
const bootIds = (): Promise<string[]> => Promise.all(HOSTS.map(bootId));

stage("init describes the machines by their BMCs, and switches none on", async (t) => {
  const wrong = await attempt(DISCOVER, { input: "not-the-password\n" });
  t.is(wrong.status, 2);
  t.regex(wrong.stderr, /BMC 10\.86\.9\.11: the BMC refuses the account fence/);
  t.regex(await cloud(DISCOVER, { input: `${PASSWORD}\n` }), /host install --all/);
  t.like(optionsOf(stackText()).hosts, [
    {
      name: "node1",
      install: { serial: "5e4d1c0a-7b3f-4c8e-9a61-d2f0b7c3e401", disks: [] },
      interfaces: { port1: { mac: "52:54:00:86:01:0a" }, port2: { mac: "52:54:00:86:01:0b" } },
    },
  ]);
  t.false(stackText().includes(PASSWORD));
  t.is((await attempt("config check")).status, 1);
  fillIn();
  await cloud("config check");
  for (const host of HOSTS) t.is(virsh("domstate", host), "shut off");
});

stage("another server's BMC is refused before its power is touched", async (t) => {
  const swapped = { "hosts.0.bmc.address": "10.86.9.12", "hosts.1.bmc.address": "10.86.9.11" };
  const { status, stderr } = await withOptions(swapped, () => attempt("host inspect --all --yes"));
  t.is(status, 2);
  t.regex(stderr, /node1: install\.serial: expected \S+401, but BMC 10\.86\.9\.12 reports \S+402/);
  for (const host of HOSTS) t.is(virsh("domstate", host), "shut off");
});

stage("the installers tell the disks that the BMCs don't, and write to none", async (t) => {
  overwrite(diskFile("node2", "c"), OSD);
  await cloud("host inspect --all --yes");
  t.like(optionsOf(stackText()).hosts, [
    { install: { disks: [diskPath("node1", "a"), diskPath("node1", "b")] } },
    { install: { disks: [diskPath("node2", "a")] } },
    { install: { disks: [diskPath("node3", "a")] } },
  ]);
  for (const host of HOSTS) t.false(isWritten(host));
});

stage(
  "a missing disk or port, Ceph's disk and other data are refused, and nothing is erased",
  async (t) => {
    const refused = async (changes: Record<string, unknown>, hosts: string): Promise<string> => {
      const { status, stderr } = await withOptions(changes, () =>
        attempt(`host install ${hosts} --yes`),
      );
      t.is(status, 2);
      return stderr;
    };
    overwrite(diskFile("node3", "c"), "the only copy");
    const said = await refused(
      {
        "hosts.0.install.disks": [diskPath("node1", "a"), "/dev/disk/by-id/wwn-0x1"],
        "hosts.0.interfaces.port2.mac": "52:54:00:86:01:ff",
        "hosts.1.install.disks": [diskPath("node2", "c")],
        "hosts.2.install.disks": [diskPath("node3", "c")],
      },
      "--all",
    );
    t.regex(
      said,
      /node1: install\.disks\[1\]: there is no disk \S+wwn-0x1\. Fix: .*0x5000c5000000001b \(14 GiB/,
    );
    t.regex(
      said,
      /node1: interfaces\.port2: there is no port with the MAC address 52:54:00:86:01:ff\. Fix: .*52:54:00:86:01:0b/,
    );
    t.regex(said, /node2: install\.disks\[0\]: \S+ belongs to Ceph/);
    t.regex(said, /node3: \S+ \(20 GiB.*\) is not empty: data\. .*--erase-data/);
    t.regex(
      await refused({ "hosts.1.install.disks": [diskPath("node2", "c")] }, "node2 --erase-data"),
      /belongs to Ceph/,
    );
    for (const host of HOSTS) t.false(isWritten(host));
    t.is(beginning(diskFile("node2", "c")), OSD);
    t.is(beginning(diskFile("node3", "c")), "the only copy");
  },
);

stage("a killed installation is run again, and the precheck passes", async (t) => {
  let child: ChildProcess | undefined;
  const killed = await attempt("host install --all --yes", {
    detached: true,
    onStart: (started) => (child = started),
    onOutput: (data) => {
      if (String(data).includes("node1  copies"))
        void setTimeout(3000).then(() => process.kill(-child!.pid!, "SIGKILL"));
    },
  });
  t.is(killed.status, null);
  const began = Date.now();
  const said = await cloud("host install --all --yes");
  t.log(`three hosts from their running installers: ${Math.round((Date.now() - began) / 1000)} s`);
  t.regex(said, /node1 {2}installs the boot loader\. Secure Boot is on/);
  t.is((await cloud("host install --all --yes")).match(/is installed already/g)?.length, 3);
  t.regex(await cloud("precheck"), /3 hosts: (no|0) errors/);
  t.is(beginning(diskFile("node2", "c")), OSD);
});

stage("each host has its bond, its routes, its firmware and a serial console", async (t) => {
  for (const host of HOSTS) {
    const bond = await on(host, "cat /proc/net/bonding/bond0");
    t.regex(bond, /802\.3ad[^]*LACP rate: fast[^]*Number of ports: 2/);
    t.regex(
      await on(host, `ip route get 192.0.2.1 from 10.86.3.1${host.at(-1)!}`),
      /via 10\.86\.3\.1 /,
    );
    t.regex(await on(host, "ip route get 192.0.2.1"), /via 10\.86\.0\.1 /);
    t.is(
      await on(host, "systemctl is-system-running; systemctl is-active serial-getty@ttyS0"),
      "running\nactive",
    );
    t.regex(
      await on(host, "cat /etc/resolv.conf; ls /usr/lib/firmware"),
      /^nameserver 10\.86\.0\.1\n[^]*bnx2x/,
    );
  }
  t.regex(
    await on("node1", "mokutil --sb-state; cat /proc/mdstat"),
    /SecureBoot enabled[^]*\[UU\][^]*\[UU\]/,
  );
});

stage(
  "the mirror boots from its second disk alone, and a host goes back from a wrong network",
  async (t) => {
    const second = async (): Promise<void> => {
      await shutDown("node1");
      const files = [diskFile("node1", "a"), diskFile("node1", "b")];
      for (const file of files) execFileSync("cp", ["--sparse=always", file, `${file}.kept`]);
      try {
        execFileSync("fallocate", ["--punch-hole", "--length", "14G", files[0]!]);
        await boot("node1");
        t.regex(await on("node1", "cat /proc/mdstat"), /\[_U\]/);
      } finally {
        virsh("destroy", "node1");
        for (const file of files) fs.renameSync(`${file}.kept`, file);
      }
      await boot("node1");
    };
    const network = async (): Promise<void> => {
      const wrong = { "hosts.1.nics": { management: { name: "bond0.111" } } };
      const { status, stderr } = await withOptions(wrong, () =>
        attempt("host network node2 --apply --yes"),
      );
      t.is(status, 1);
      t.regex(stderr, /node2 didn't answer with the new network, and has its former one again/);
      t.regex(await cloud("host network node2"), /node2 has these files/);
      // As an operator would have installed it.
      await on(
        "node2",
        `cd /etc/systemd/network; for file in 50-openstack-ha-*; do mv "$file" "10-\${file#50-openstack-ha-}"; done`,
      );
      t.regex(await cloud("host network node2 --apply --yes"), /keeps the new network/);
      t.notRegex(
        await on("node2", "ls /etc/systemd/network /etc/systemd/system"),
        /^10-|network-undo/m,
      );
    };
    await Promise.all([second(), network()]);
  },
);

stage("up makes three healthy controllers, with TLS between them", async (t) => {
  await once("packages", () => preinstall(HOSTS));
  await once("certificate", async () => {
    await cloud("certificate self-sign tls/metal.pem");
    edit({ timeFactor: 20, tls: { certificate: "tls/metal.pem", authority: "tls/metal.pem" } });
  });
  t.like(optionsOf(stackText()), { release: "2026.1", security: { tls: "required" } });
  t.regex(await cloud("up --yes"), PASSED);
  t.regex((await attempt("host install node1 --yes")).stderr, /node1: it is in service/);
  t.regex((await attempt("host wipe node1 --yes")).stderr, /node1 is in service/);
});

stage("a bond loses one cable, then the other, and Pacemaker fences no host", async (t) => {
  const before = await bootIds();
  const host = await on("node1", "crm_resource --resource vip-internal --locate --quiet");
  for (const letter of ["a", "b"]) {
    cable(host, letter, "down");
    try {
      await setTimeout(30_000);
      t.regex(await on(host, "cat /proc/net/bonding/bond0"), /Number of ports: 1/);
    } finally {
      cable(host, letter, "up");
    }
    await eventually(
      "both ports in the bond",
      60,
      async () =>
        (await on(host, "cat /proc/net/bonding/bond0")).includes("Number of ports: 2") || undefined,
    );
  }
  t.deepEqual(await bootIds(), before);
  t.notRegex(await on(host, "stonith_admin --history '*' --verbose"), /reboot|off/);
  t.is(await on(host, "crm_resource --resource vip-internal --locate --quiet"), host);
});

stage("a controller loses power and its disk, is reinstalled, and joins again", async (t) => {
  const others = await Promise.all(["node1", "node3"].map(bootId));
  await once("lost", async () => {
    virsh("destroy", "node2");
    execFileSync("fallocate", ["--punch-hole", "--length", "14G", diskFile("node2", "a")]);
    await eventually(
      "node2 fenced",
      900,
      async () =>
        /node2.*successful/.test(await on("node1", "stonith_admin --history node2 --verbose")) ||
        undefined,
    );
  });
  await once("replaced", () => cloud("host replace node2 --yes"));
  await once("packages again", () => preinstall(["node2"]));
  t.regex(await cloud("up --yes"), PASSED);
  t.regex(await cloud("status"), /3 of 3 online[^]*synced, 3 members[^]*3 of 3 nodes/);
  t.deepEqual(await Promise.all(["node1", "node3"].map(bootId)), others);
  t.is(beginning(diskFile("node2", "c")), OSD);
});

stage("drift reports a network file that differs", async (t) => {
  const route = { "networks.management.routes": [{ to: "10.30.0.0/16" }] };
  const { status, stdout } = await withOptions(route, () => attempt("drift --no-cloud"));
  t.is(status, 1);
  t.regex(
    stdout,
    /bond0\.110\.network differs\. Fix: \.\/cloud host network node1[^]*\+Destination=10\.30\.0\.0\/16/,
  );
});

stage("wipe leaves a host empty and off", async (t) => {
  await cloud("destroy --yes");
  t.regex((await attempt("host wipe node1 --yes")).stderr, /still runs the cloud vm-metal/);
  for (const host of HOSTS) virsh("destroy", host);
  t.regex((await attempt("host install node1 --yes")).stderr, /is not empty/);
  await cloud("host wipe node1 --yes");
  t.is(virsh("domstate", "node1"), "shut off");
  for (const letter of ["a", "b"]) t.is(beginning(diskFile("node1", letter)), "");
});

stage("a server whose BMC has only IPMI is installed from a file", async (t) => {
  const iso = inFolder("pool/node1.iso");
  await withOptions({ "hosts.0.bmc.protocol": "ipmi" }, async () => {
    t.regex((await attempt("host install node1 --yes")).stderr, /got IPMI.*--iso node1\.iso/);
    await cloud(`host install node1 --iso ${iso}`);
    bootMedium("node1", iso);
    await eventually("its installer", 1200, () => cloud("host inspect node1 --yes"), 45_000);
    t.regex(await cloud("host install node1 --yes"), /Take the medium out[^]*is installed/);
  });
  t.regex(await on("node1", "cat /proc/mdstat"), /\[UU\]/);
});
