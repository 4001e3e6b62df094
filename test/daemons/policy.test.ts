import test from "ava";
import { alone } from "../unit/support/clouds";
import { Image } from "../unit/support/image";
import { planOf } from "../unit/support/plan";
import { filesOn } from "../unit/support/rendered";

test("a worker of Keystone has its whole policy before its threads get requests", async (t) => {
  const image = await Image.open("controller-network-storage");
  t.teardown(() => {
    image.close();
  });
  const files = filesOn(await planOf(alone.options, { stack: alone.stack }), "ctl1");
  const [app] = /^(?:eval|wsgi-file) = .*/m.exec(
    files.get("/etc/keystone/keystone-uwsgi.ini")!.content,
  )!;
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
});
