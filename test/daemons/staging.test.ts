import test from "ava";
import { scriptFile } from "../../components/core/document";
import { openImage } from "./support/planned";

test("Glance's staging folder has a limit, and keeps its files until it can get another", async (t) => {
  const image = await openImage();
  t.teardown(() => {
    image.close();
  });
  image.must("cat >/tmp/staging; chmod +x /tmp/staging", scriptFile("lib/bounded.sh"));
  // As on a host that is no container.
  image.must("ln -s /bin/false /usr/local/bin/systemd-detect-virt && mount -t sysfs sysfs /sys");
  const folder = "/var/lib/glance/limited";
  const fits = (limit: number, size: string): boolean => {
    image.must(`/tmp/staging ${folder} ${limit} glance`);
    return image.run(`runuser -u glance -- fallocate -l ${size} ${folder}/image`).status === 0;
  };
  t.true(fits(1, "900M"));
  t.false(fits(1, "1500M"));
  t.false(fits(2, "1500M"));
  image.must(`rm ${folder}/image`);
  t.true(fits(2, "1500M"));
});
