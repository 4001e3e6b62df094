import { execFileSync } from "node:child_process";
import test from "ava";
import { Repository } from "../../components/operations/backup/client";
import { checkBackup } from "../../components/guards/restore";
import { CONTROL_PLANE } from "../../components/operations/backup/repository";
import { parsedCloud } from "../fixtures/config/fixtures";
import { development } from "../unit/support/clouds";
import { temporaryFolder } from "../unit/support/runner";

// What a restore checks before it changes anything, in a repository of restic.

test("a restore refuses a backup of another release, and accepts one that names none", async (t) => {
  const [folder, password] = [temporaryFolder(t), "a password"];
  const restic = (line: string) =>
    execFileSync("restic", ["--no-cache", "--repo", folder, ...line.split(" ")], {
      env: { ...process.env, RESTIC_PASSWORD: password },
      input: "databases",
    });
  restic("init");
  for (const tags of ["", " --tag openstack-keep,openstack-2025.1", " --tag openstack-2026.1"])
    restic(`backup --host dev --stdin --stdin-filename ${CONTROL_PLANE}${tags}`);
  const cloud = parsedCloud(
    { ...development.options, backup: { repository: "/mnt/backup" }, release: "2026.1" },
    "dev",
  );
  const repository = new Repository(cloud, { secrets: { backup: password } }, folder);
  const snapshots = await repository.snapshots(CONTROL_PLANE);
  t.deepEqual(
    snapshots.map(({ release }) => release),
    [undefined, "2025.1", "2026.1"],
  );

  const [unnamed, older, same] = snapshots;
  for (const each of [unnamed!, same!])
    await t.notThrowsAsync(checkBackup(cloud, repository, each));
  await t.throwsAsync(checkBackup(cloud, repository, older!), {
    message: /^the backup \w{8}: expected OpenStack 2026\.1, .* got 2025\.1\. Fix: /,
  });
  process.env.OPENSTACK_HA_SKIP = "backup-release";
  await t.notThrowsAsync(checkBackup(cloud, repository, older!));
});
