import { execFileSync } from "node:child_process";
import * as fs from "node:fs";
import * as path from "node:path";
import test from "ava";
import { diffLines } from "diff";
import { LOOK, parseMachine } from "../../cli/operations/discover/machine";
import { Machines } from "../inventory/support/machines";
import { Site } from "../support/site";
import { temporaryFolder } from "../unit/support/runner";

test.serial("only a disk without any data counts as empty", (t) => {
  const folder = temporaryFolder(t);
  const disks = {
    empty: "true",
    files: 'mkfs.ext4 -q "$0"',
    partitioned: 'echo , | sfdisk -q "$0"',
    unsigned: 'echo data | dd of="$0" bs=1M seek=3 conv=notrunc status=none',
  };
  for (const [name, command] of Object.entries(disks)) {
    const loop = execFileSync("sh", [
      "-ec",
      `truncate --size 64M "$0"; ${command}; losetup --find --show "$0"`,
      path.join(folder, `.${name}`),
    ])
      .toString()
      .trim();
    t.teardown(() => void execFileSync("losetup", ["--detach", loop]));
    fs.symlinkSync(loop, path.join(folder, name));
  }
  const found = parseMachine(
    execFileSync("bash", [LOOK], { env: { ...process.env, BY_ID: folder } }).toString(),
  );
  t.deepEqual(
    found.disks.map(({ use }) => use),
    ["", "ext4 data", "dos data", "data"],
  );
});

test.serial(
  "init describes three servers, changes nothing there, and few edits pass the precheck",
  async (t) => {
    const machines = await Machines.open("found", "10.95.");
    const site = new Site();
    t.teardown(async () => {
      await machines.unrack();
      machines.close();
      site.remove();
    });
    await Promise.all([
      machines.rack(),
      site.run(`npm init -y && npm install --prefer-offline --no-audit ${site.pack()}`),
    ]);
    machines.run("ctl2", "hostname CTL2.example.org");
    const before = machines.listing();
    const said = await site.run(
      `npx openstack-ha init --ssh-config ${machines.sshConfig} --discover ctl1 ctl2 ctl3`,
      true,
    );
    t.is(machines.listing(), before);
    t.true(
      said.includes(
        machines.run("ctl1", "ssh-keygen -l -f /etc/ssh/ssh_host_ed25519_key").split(" ")[1]!,
      ),
    );

    // Containers can't ask their BMCs, and the simulated ones know only an old cipher.
    const written = site.read("Pulumi.dev.yaml");
    let id = 110;
    const edited = written
      .replace(/bmc:$/gm, () => `bmc: {address: 10.95.0.${++id}}`)
      .replace("{user: admin}", "{user: admin, cipher: 3}");
    site.write("Pulumi.dev.yaml", edited);
    t.log(written);
    t.is(diffLines(written, edited).filter(({ added }) => added).length, 4);

    site.write("password", machines.bmcPassword);
    await site.run("./cloud config set secrets.pacemaker-bmc --secret <password");
    const key = await site.run("./cloud precheck --public-key");
    for (const name of machines.names)
      machines.run(name, `echo '${key}' >>/root/.ssh/authorized_keys`);
    t.regex(await site.run("./cloud precheck", true), /3 hosts: (0|no) errors/);
  },
);
