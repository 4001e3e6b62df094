import test from "ava";
import { hostsWith } from "../../components/config";
import { servicesIn } from "../../components/core/catalogue";
import { requiresTls } from "../../components/core/tls-stages";
import { BUILT_IN } from "../../components/services";
import { planExamples, texts } from "./support/examples";

// HAProxy's frontends and the APIs behind them, in every example cloud.

test.before(planExamples);

test("an API listens where HAProxy asks it: on loopback or the management address, at the port of the catalogue", (t) => {
  const listeners = texts(/\.service\.d\/openstack-ha\.conf$/).flatMap((file) =>
    [...file.content.matchAll(/--http-socket (\S+):(\d+)/g)].map(([, address, port]) => ({
      ...file,
      address: address!,
      port: Number(port),
    })),
  );
  t.true(new Set(listeners.map(({ port }) => port)).size >= 6);
  for (const { cloud, host, step, address, port } of listeners) {
    t.is(
      address,
      requiresTls(cloud)
        ? "127.0.0.1"
        : cloud.hosts.find(({ name }) => name === host)!.addresses.management,
    );
    const entry = BUILT_IN.services.find(({ name }) => `${name}-configure` === step)!;
    t.true(
      entry.ports.some((each) => each.port === port),
      `${step} ${port}`,
    );
  }
});

/** The lines of each section of haproxy.cfg, by its heading. */
function haproxySections(content: string): Map<string, string[]> {
  const found = new Map<string, string[]>();
  let lines: string[] = [];
  for (const line of content.split("\n")) {
    if (/^\w/.test(line)) found.set(line, (lines = []));
    else if (line.startsWith("    ")) lines.push(line.trim());
  }
  return found;
}

test("HAProxy offers each frontend of the catalogue on its VIPs, and asks it as often as it has to", (t) => {
  const files = texts(/haproxy\.cfg$/);
  t.true(files.length >= 11);
  for (const { cloud, content, host: here } of files) {
    const tls = requiresTls(cloud);
    const sections = haproxySections(content);
    const { haproxy, timeFactor, vips } = cloud;
    const controllers = hostsWith(cloud, "controller");
    const frontends = servicesIn(cloud).flatMap((entry) => entry.frontends ?? []);
    t.deepEqual(
      [...sections.keys()].filter((heading) => heading.startsWith("listen ")),
      frontends.flatMap(({ name }) => [
        `listen ${name}`,
        ...(name === "mariadb" ? controllers.map((host) => `listen mariadb-${host.name}`) : []),
      ]),
    );
    for (const [heading, lines] of sections) {
      if (!heading.startsWith("listen ")) continue;
      const name = heading.replace("listen ", "");
      const relay = controllers.find((host) => name === `mariadb-${host.name}`);
      if (relay) {
        t.true(lines.includes(`server ${relay.name} ${relay.addresses.management}:3306`));
        continue;
      }
      const frontend = frontends.find((each) => each.name === name)!;
      const { port, mode, check, checkPort, vips: offered } = frontend;
      const has = (line: string): boolean =>
        lines.some((each) => each.replace(/ maxconn \d+/, "") === line);
      const paced = (pace: string): boolean =>
        has(
          `default-server ${pace} fastinter 500ms observe layer4 error-limit 2 on-error mark-down`,
        );
      const costly = paced(`inter ${10000 * timeFactor}ms downinter ${2000 * timeFactor}ms`);
      const observed =
        costly ||
        paced(timeFactor > 1 ? `inter ${2000 * timeFactor}ms downinter 2000ms` : "inter 2000ms");
      // The dashboard is where people look for one.
      const bound = cloud.tls
        ? `bind ${vips.public}:${name === "horizon" ? 443 : port} ssl crt /etc/haproxy/certs/public.pem alpn http/1.1`
        : `bind ${vips.public}:${port}`;
      const redirected = `http-request redirect location https://${cloud.tls?.name ?? ""}%[path] code 301 unless { ssl_fc }`;
      const sent = name === "horizon" && cloud.tls !== undefined;
      t.is(has(redirected) && has(`bind ${vips.public}:80`), sent, name);
      // A service behind believes what this header says.
      t.is(
        has("http-request set-header X-Forwarded-Proto %[ssl_fc,iif(https,http)]"),
        (tls && mode === "http") || (cloud.tls !== undefined && offered.includes("public")),
        name,
      );
      const said = [
        (["internal", "public"] as const)
          .filter((vip) =>
            has(
              vip === "public"
                ? bound
                : `bind ${vips.internal}:${port}${tls && mode === "http" ? " ssl crt /etc/haproxy/certs/internal.pem alpn http/1.1" : ""}`,
            ),
          )
          .join(" "),
        ...(observed ? ["observed"] : []),
        ...(costly ? ["costly"] : []),
        ...(has(`timeout tunnel ${timeFactor}h`) ? ["patient"] : []),
        ...(has(
          `http-check send meth GET uri ${check} hdr User-Agent haproxy-check hdr Host ${vips.public}`,
        )
          ? ["by name"]
          : []),
      ].join(", ");
      const expected = [
        offered.join(" "),
        // Only the database is checked at the short interval: all requests need the same member.
        ...(name !== "mariadb" ? ["observed"] : []),
        ...(frontend.costlyCheck ? ["costly"] : []),
        ...(frontend.patient ? ["patient"] : []),
        ...(frontend.checkHost ? ["by name"] : []),
      ];
      t.is(said, expected.join(", "), name);
      t.is(
        lines.filter((line) => line.startsWith("bind ")).length,
        said.match(/internal|public/g)!.length + (sent ? 1 : 0),
      );
      // A database has no way to say that it is about to go.
      t.is(has("http-check disable-on-404"), mode === "http", name);
      // An answer is waited for longer by what is asked less often, and by nothing else.
      t.is(has(`timeout check ${10 * timeFactor}s`), observed, name);
      t.is(
        lines.some((line) => line.startsWith("timeout check")),
        observed,
        name,
      );
      t.is(
        lines.some((line) => line.startsWith("default-server inter")),
        observed,
        name,
      );
      const patient = said.includes("patient") || name === "mariadb";
      for (const side of ["client", "server"]) {
        t.deepEqual(
          lines.filter((line) => line.startsWith(`timeout ${side} `)),
          patient ? [`timeout ${side} ${name === "mariadb" ? 1 : timeFactor}h`] : [],
          name,
        );
      }
      // What a server that went away had not answered is asked of another, if asking twice does no harm.
      for (const line of [
        "http-request disable-l7-retry unless METH_GET",
        "retry-on conn-failure empty-response",
        "option srvtcpka",
      ]) {
        t.is(has(line), mode === "http", name);
      }
      t.true(has("option httpchk") && has("http-check expect status 200"), name);
      const servers = lines.filter((line) => line.startsWith("server "));
      t.deepEqual(
        servers.map((line) => line.split(" ").slice(1, 4).join(" ")),
        controllers.map(({ name: server, addresses }) =>
          name === "mariadb"
            ? `${server} unix@/run/haproxy/mariadb-${server}.sock check`
            : tls && server !== here
              ? `${server} ${addresses.management}:${port + 10000} ssl`
              : `${server} ${tls ? "127.0.0.1" : addresses.management}:${port} check`,
        ),
      );
      t.is(
        servers.every((line) => line.includes(` port ${checkPort!}`)),
        checkPort !== undefined,
      );
      // One writer.
      t.is(
        servers.filter((line) => line.endsWith(" backup")).length,
        name === "mariadb" ? controllers.length - 1 : 0,
      );
    }
    t.true(
      sections
        .get("defaults")!
        .some((line) => line.startsWith(`default-server inter ${haproxy.interMs}ms `)),
    );
  }
});
