import test from "ava";
import { RELEASES } from "../../components/config/release";
import { development } from "../unit/support/clouds";
import { planOf } from "../unit/support/plan";
import { filesOn } from "../unit/support/rendered";
import { openImage } from "./support/planned";

for (const release of RELEASES)
  test.serial(
    `${release}: a worker of Keystone has its whole policy before its threads get requests`,
    async (t) => {
      const image = await openImage();
      t.teardown(() => {
        image.close();
      });
      const files = filesOn(await planOf({ ...development.options, release }), "ctl1");
      const app = files
        .get("/etc/keystone/keystone-uwsgi.ini")!
        .content.match(/^(?:eval|virtualenv|wsgi-file) = .*/gm)!
        .join("\n");
      image.must(
        "cat >/tmp/uwsgi.ini",
        `[uwsgi]\nhttp-socket = 127.0.0.1:5000\nneed-app = true\npyimport = /tmp/count.py\n${app}\n`,
      );
      image.must(
        "cat >/tmp/count.py",
        `import os, uwsgi
def count():
    from keystone.common.rbac_enforcer import RBACEnforcer
    policy = RBACEnforcer()._enforcer
    print("rules missing:", len(policy.registered_rules.keys() - policy.rules.keys()), flush=True)
    os._exit(0)
uwsgi.post_fork_hook = count
`,
      );
      image.must("keystone-manage fernet_setup --keystone-user keystone --keystone-group keystone");
      t.regex(
        image.run("timeout -s KILL 120 uwsgi_python3 --ini /tmp/uwsgi.ini").output,
        /ready in .*rules missing: 0$/ms,
      );
    },
  );
