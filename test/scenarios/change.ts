import test from "ava";
import { underLoad } from "../support/kept";
import { printed } from "../support/lab";
import { NO_FAILURE } from "../support/load";
import { CONTROLLERS, site } from "./support/lab";
import { leaks } from "./support/leaks";

// An option of HAProxy changes under load, and no request fails.

test.serial(
  "a changed option runs the steps of one service, and no request fails meanwhile",
  async (t) => {
    const { fall: before, rise } = site.lab.cloud.haproxy;
    const fall = before === 3 ? 4 : 3;
    await printed(`config set haproxy.fall ${fall}`);
    const report = await printed("preview --report");
    t.regex(report, /no API call fails during `up`/);
    t.regex(report, new RegExp(`^\\+ .*fall ${fall} rise ${rise}`, "m"));

    await underLoad(t, site, NO_FAILURE, async () => {
      t.is(
        await site.show("pulumi", "up", "--yes", "--skip-preview", "--diff", "-s", site.stack),
        0,
      );
    });
    t.deepEqual(
      [...new Set(site.console.match(/(?<=\[urn=.*::)[\w-]+(?=\]$)/gm))]
        .filter((name) => !name.endsWith(`-${site.stack}`))
        .sort(),
      ["configure", "start"].flatMap((stage) =>
        CONTROLLERS.map((host) => `haproxy-${stage}-${host}`),
      ),
    );
    t.regex(site.console, new RegExp(`^ +\\+ .*fall ${fall} rise ${rise}`, "m"));
    t.deepEqual(leaks({ "the report": report, "the console": site.console }), []);
  },
);
