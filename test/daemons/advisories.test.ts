import * as fs from "node:fs";
import * as path from "node:path";
import test from "ava";
import { DEBIANS_RELEASE, RELEASES } from "../../components/config/release";
import { RUNNER } from "../../components/core/document";
import { dropInPath } from "../../components/util/render";
import { ADVISORIES, DEBIANS_VERSIONS } from "../unit/support/advisories";
import { development } from "../unit/support/clouds";
import type { Image } from "../unit/support/image";
import { planOf } from "../unit/support/plan";
import { documentsOn, filesOn } from "../unit/support/rendered";
import { until } from "./support/member";
import { hostImage, localCertificate, startDaemon } from "./support/planned";

// Each advisory against a release's own code: first without what closes it, then as its unit runs it.
// If the first half fails, upstream's fix has arrived, and ours can go.

const FILES = /^\/etc\/keystone\/keystone-uwsgi.ini$|glance.nft$/;
const KEYSTONE = `[cache]
backend = oslo_cache.memcache_pool
memcache_servers = 127.0.0.1:11211
enabled = true
[database]
connection = mysql+pymysql://root@127.0.0.1:3306/keystone?ssl_ca=/tmp/localhost.pem
[identity]
password_hash_rounds = 4
`;
const PACKAGES: Readonly<Record<string, string>> = {
  ceph: "ceph-common",
  horizon: "python3-django-horizon",
  "oslo-messaging": "python3-oslo.messaging",
  "oslo-utils": "python3-oslo.utils",
};

async function startDatabase(image: Image, port: number, tls: string): Promise<void> {
  const place = `--no-defaults --user=mysql --datadir=/tmp/db${port}`;
  image.must(`mariadb-install-db ${place} --auth-root-authentication-method=normal`);
  startDaemon(image, `db${port}`, `mariadbd ${place} --port=${port} --socket=/tmp/${port} ${tls}`);
  const create = `mariadb --no-defaults --socket=/tmp/${port} --skip-ssl -e 'CREATE DATABASE keystone'`;
  await until("MariaDB", () => image.run(create).status === 0);
}

/** A controller with the release's code, and some of its files. */
async function controller(release: string) {
  const plan = await planOf({
    ...development.options,
    release,
    volumeBackends: [{ name: "array", driver: "cinder.volume.drivers.pure.PureISCSIDriver" }],
  });
  const files = filesOn(plan, "ctl1");
  const unit = (name: string) =>
    (files.get(dropInPath(name)) ?? files.get(`/etc/systemd/system/${name}.service`))!.content;
  const prefix = /^Environment=VIRTUAL_ENV=(.*)\/$/m.exec(unit("keystone"))?.[1] ?? "/usr";
  const image = await hostImage(plan, "ctl1", (image) => {
    for (const { files = {}, ...document } of documentsOn(plan, "ctl1")) {
      const some = Object.fromEntries(Object.entries(files).filter(([file]) => FILES.test(file)));
      if (Object.keys(some).length > 0)
        image.must(RUNNER, JSON.stringify({ ...document, files: some, script: undefined }));
    }
    const program = fs.readFileSync(path.join(__dirname, "support/advisories.py"), "utf8");
    image.must("cat >/tmp/probe.py", program);
    localCertificate(image);
  });
  const python = `${prefix}/bin/python3 -W ignore /tmp/probe.py`;
  const probe = (words: string, start = "") =>
    JSON.parse(image.must(`${start} ${python} ${words}`).trim().split("\n").at(-1)!) as unknown;
  /** The unit's check passes. Returns its variables. */
  const asUnit = (...names: string[]) => {
    const text = names.map(unit).join("");
    for (const [, check] of text.matchAll(/^ExecStartPre=(\S+patched.py .*)/gm)) image.must(check!);
    const patches = [...text.matchAll(/^Environment=OPENSTACK_HA_PATCHES=(.*)/gm)];
    return `${/^Environment=(PYTHONPATH=.*)/m.exec(text)![1]!} OPENSTACK_HA_PATCHES=${patches.map(([, list]) => list).join()}`;
  };
  return { asUnit, files, image, prefix, probe, python };
}

let current: Awaited<ReturnType<typeof controller>> | undefined;

test.after.always(() => current?.image.close());

for (const release of RELEASES) {
  const isDebians = release === DEBIANS_RELEASE;

  test.serial(`${release}: PyMySQL never falls back to clear text`, async (t) => {
    current?.image.close();
    current = undefined;
    const { image, probe } = (current = await controller(release));
    await startDatabase(image, 3306, "--ssl-cert=/tmp/localhost.pem --ssl-key=/tmp/localhost.key");
    await startDatabase(image, 3307, "--skip-ssl");
    t.deepEqual(
      [probe("database 3306"), probe("database 3307")],
      ["encrypted", "OperationalError"],
    );
    const unpatched = "PYTHONPATH=/usr/lib/python3/dist-packages python3 -S /tmp/probe.py";
    if (isDebians) t.is(image.must(`${unpatched} database 3307`), '"clear"\n');
  });

  test.serial(`${release}: Keystone, CVE-2026-90460, LP-2165281 and LP-2171986`, (t) => {
    const { asUnit, image, prefix, probe } = current!;
    startDaemon(image, "memcached", "memcached --user=memcache --listen=127.0.0.1");
    image.must("cat >/etc/keystone/keystone.conf", KEYSTONE);
    image.must("chown -R keystone: /etc/keystone");
    const owner = "--keystone-user keystone --keystone-group keystone";
    const setup = [`fernet_setup ${owner}`, `credential_setup ${owner}`, "db_sync"];
    for (const words of [...setup, "bootstrap --bootstrap-password secret"])
      image.must(`${prefix}/bin/keystone-manage ${words}`);
    const always = { loginsRead: [true, true, true, false], ownKey: true, ownTrust: true };
    t.like(probe("keystone"), {
      ...always,
      posesAsOwner: true,
      revoked: 200,
      ...(!isDebians && { delegateMoves: 200, delegatesRead: [true, true, true] }),
    });
    const alone = asUnit("keystone").replace(",keystone_requests", "");
    t.like(probe("keystone", alone), { overtaken: 200 });
    t.deepEqual(probe("keystone", asUnit("keystone")), {
      ...always,
      // Debian's fix refuses the field first.
      delegateMoves: isDebians ? 400 : 403,
      delegatesRead: [false, false, false],
      overtaken: 403,
      posesAsOwner: false,
      revoked: 401,
    });
  });

  test.serial(`${release}: uWSGI loads the patches, and stops without one`, (t) => {
    const { asUnit, image } = current!;
    const report = `import os
from keystone.api import s3tokens
print("checked by", s3tokens.S3Resource._check_signature.__module__, flush=True)
os.killpg(0, 9)`;
    image.must("cat >/tmp/report.py; chown -R keystone: /etc/keystone /var/log/keystone", report);
    const start = (variables: string) =>
      image.run(`: >/var/log/keystone/keystone.log; chown keystone /var/log/keystone/keystone.log
${variables} setsid --wait timeout -s KILL 100 uwsgi_python3 --http-socket 127.0.0.1:5000 \\
--ini /etc/keystone/keystone-uwsgi.ini --pyimport /tmp/report.py; cat /var/log/keystone/keystone.log`)
        .output;
    t.regex(start(asUnit("keystone")), /checked by keystone_ec2/);
    const said = start(`${asUnit("keystone")},missing`);
    t.regex(said, /expected the patch missing to load/);
    t.notRegex(said, /checked by/);
  });

  test.serial(`${release}: Glance, OSSA-2026-061`, (t) => {
    const { asUnit, probe } = current!;
    const allowed = [200, 200, 200];
    t.deepEqual(probe("glance"), { allowed, owners: ["theirs", "mine"] });
    t.deepEqual(probe("glance", asUnit("glance-api")), {
      allowed,
      owners: ["mine", "mine"],
    });
  });

  test.serial(`${release}: Nova, OSSA-2026-055`, (t) => {
    const { asUnit, probe } = current!;
    const all = (result: string) => ({
      safe: ["goes on", "goes on"],
      unsafe: [result, result, result],
    });
    t.deepEqual(probe("rebuild"), all("goes on"));
    t.deepEqual(probe("rebuild", asUnit("nova-api")), all("Forbidden"));
  });

  test.serial(`${release}: Horizon, OSSN-0097`, (t) => {
    const { asUnit, probe } = current!;
    if (!isDebians) t.is(probe("openrc '$(echo ran)'"), "ran");
    const name = '$(echo ran) `echo ran` \\$HOME "a" & <b>!';
    t.is(probe(`openrc '${name}'`, asUnit("apache2")), name);
  });

  if (isDebians) {
    test.serial(`${release}: Cinder, OSSA-2026-045 and OSSA-2026-051`, (t) => {
      const { asUnit, probe } = current!;
      const both = ["mine", "theirs"];
      t.deepEqual(probe("cinder"), {
        forAdministrators: both,
        initiators: ["goes on", "goes on"],
        messages: both,
      });
      t.deepEqual(probe("cinder", asUnit("cinder-api", "cinder-backends")), {
        forAdministrators: both,
        initiators: ["goes on", "InvalidInput"],
        messages: ["mine"],
      });
    });

    test.serial(`${release}: keystonemiddleware, OSSA-2026-052`, (t) => {
      const { asUnit, probe } = current!;
      const usual =
        "'/v2.1/a /v2.1/*' '/v2/a/b /v2/*' '/v2/a/b /v2/**' '/v2/a/b /v2/{id}/b' '/v2/ /v2/*' '/v2/ab /v2/a'";
      const results = [true, false, true, true, false, false];
      t.deepEqual(probe(`access_rules ${usual} '/aa /(a+)+'`), [...results, true]);
      // Without the patch, the last one would never end.
      const hard = `'/aa /(a+)+' '/${"a".repeat(200)} /${"**a".repeat(50)}b'`;
      t.deepEqual(probe(`access_rules ${usual} ${hard}`, asUnit("glance-api")), [
        ...results,
        false,
        false,
      ]);
    });

    test.serial("Debian's packages have the versions and fixes of advisories.toml", (t) => {
      const { image } = current!;
      // The others are optional services.
      const installed = (name: string) => {
        const { output, status } = image.run(
          `dpkg-query -W -f '\${Version}' ${PACKAGES[name] ?? `python3-${name}`}`,
        );
        return status === 0 && output ? [output] : [];
      };
      for (const [name, version] of Object.entries(DEBIANS_VERSIONS))
        for (const found of installed(name))
          t.is(/(?:^|:)([\d.]+)[+-]/.exec(found)![1], version, name);
      for (const { affects, debian, name } of ADVISORIES)
        for (const found of debian ? Object.keys(affects).flatMap(installed) : [])
          t.is(image.run(`dpkg --compare-versions ${found} ge ${debian!}`).status, 0, name);
    });
  } else {
    test.serial(`${release}: Glance, OSSA-2026-038`, async (t) => {
      const { files, image, probe } = current!;
      startDaemon(image, "inside", "python3 -m http.server --directory /srv 80");
      await until("the web server", () => image.run("curl -sf 127.0.0.1").status === 0);
      const fetched = () => probe("download http://127.0.0.1/", "runuser -u glance --");
      t.is(fetched(), 200);
      const { content } = files.get("/etc/systemd/system/glance-api.service.d/import.conf")!;
      image.must(/^ExecStartPre=\+(\S+nft .*)/m.exec(content)![1]!);
      t.is(fetched(), "URLError");
    });

    test.serial(
      `${release}: Nova's console proxy forgets each Host header, OSSN-0101`,
      async (t) => {
        const { image, probe, python } = current!;
        startDaemon(image, "proxy", `${python} proxy`);
        await until("the proxy", () => image.must("ss -Htln sport = 6080") !== "");
        t.deepEqual(probe("console"), [false, true, false, true]);
      },
    );
  }
}
