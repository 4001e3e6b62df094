import test from "ava";
import { apply, site } from "./support/lab";
import { backup } from "./support/services";
import { member } from "./support/tenant";

// Backups of volumes go to S3. The cloud's own object storage stands in for another site's.

test.serial("a backup in a bucket restores a volume that was deleted", async (t) => {
  const me = await member();
  const { access, secret } = await me.openstack("ec2 credentials create");
  await site.setSecret("cinder-backup-bucket", String(secret));
  await apply({
    services: ["cinder-backup", "object-storage"],
    volumeBackups: { s3: { url: me.api.endpoint("s3"), bucket: "volumes", accessKey: access } },
    // The lab's public certificate is not among the system's CAs.
    config: { "backup.conf": { DEFAULT: { backup_s3_verify_ssl: false } } },
  });
  await me.logInAgain();
  const restores = await backup("in-bucket");
  t.regex(await me.shell("openstack object list volumes -f value"), /_metadata$/m);
  t.true(await restores());
  await me.shell("openstack volume backup delete in-bucket");
});
