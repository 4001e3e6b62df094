import * as fs from "node:fs";
import * as path from "node:path";
import test from "ava";
import { collect } from "../../components/util/process";
import { converted, rawDisk } from "../import/support/world";
import { run } from "../support/lab";
import { killImport } from "../support/import";
import { ADDRESS, newProject, planServer } from "./support/import";

// A Debian without virtio drivers and with a static address boots only after its conversion. Without KVM, each conversion keeps a
// processor busy for ten minutes, so both run at once.

const HOURS = 3 * 3600;

test.before(async () => {
  await run(
    "apt-get",
    "install -qq -y guestfs-tools linux-image-amd64 mmdebstrap dosfstools mtools fdisk nbdkit virt-v2v".split(
      " ",
    ),
    1800,
  );
  // The converters' VM gets only the packages' files. A newer GCC points the package's link at its own library.
  const libraries = "/usr/lib/x86_64-linux-gnu";
  fs.writeFileSync(
    `${libraries}/guestfs/supermin.d/hostfiles-gcc`,
    `${fs.realpathSync(`${libraries}/libstdc++.so.6`)}\n`,
  );
});

for (const firmware of ["bios", "uefi"] as const)
  test(`with ${firmware}, it answers at its old address, and its data is the same`, async (t) => {
    const place = await newProject(t, `foreign-${firmware}`);
    const { at, guests, member } = place;
    await run(
      path.join(__dirname, "support/foreign-debian"),
      [at("system.raw"), firmware, ADDRESS, at("key.pub")],
      HOURS,
    );
    const data = rawDisk(at("data.raw"), 64);
    const disks = [
      converted(at("system.raw"), at("web.vmdk"), "vmdk"),
      converted(data, at("data.vmdk"), "vmdk"),
    ];
    const sums = (): Promise<string> => run("sha256sum", [data, ...disks], 600);
    const before = await sums();

    const plain = await planServer(t, place, disks, 512, {
      adjust: false,
      convert: false,
      firmware,
    });
    const failed = await collect("./cloud", ["import", "run", plain.file, "--yes"], {
      timeout: 1000 * HOURS,
    });
    t.regex(failed.stderr, /web: it doesn't boot: its console shows/, failed.stdout);
    await guests.remove("web");
    await member.removeAll("volumev3", "/volumes", "volumes", () => true);
    fs.rmSync(plain.file);

    const { file, floating } = await planServer(t, place, disks, 512, {
      adjust: true,
      convert: true,
      firmware,
    });
    await killImport(file, /web-0: copied 0\.25 GiB/);
    const resumed = await collect("./cloud", ["import", "run", file, "--yes"], {
      timeout: 1000 * HOURS,
    });
    t.is(resumed.status, 0, resumed.stderr);
    t.notRegex(resumed.stdout, /converting/);
    guests.user = "root";
    await guests.reached({ id: "", name: "web", floating });
    t.true((await guests.ssh(floating, "ip -4 address show ens192")).includes(`inet ${ADDRESS}/`));
    t.is(
      (await guests.ssh(floating, "head -c 64M /dev/vdb | sha256sum", 300)).slice(0, 64),
      before.slice(0, 64),
    );
    t.is(await sums(), before);
  });
