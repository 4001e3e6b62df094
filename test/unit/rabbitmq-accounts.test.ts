import { spawnSync } from "node:child_process";
import test from "ava";

const users = [
  { name: "guest", tags: ["administrator"] },
  { name: "cinder", tags: [] },
  { name: "heat", tags: ["openstack-ha"] },
];

/** Prints what the step would change in a broker with these users. */
function step(planned: string, definitions: object = { permissions: [], users }) {
  const script = `set -euo pipefail
    STEP_DIR=$(mktemp -d); trap 'rm -r "$STEP_DIR"' EXIT
    . components/shared/rabbitmq/accounts.sh; cat >"$definitions"
    param() { echo '${planned} / password'; }; change() { echo "$1"; }; fail() { echo "$1"; exit 1; }
    accounts_ready`;
  return spawnSync("bash", ["-c", script], {
    encoding: "utf8",
    input: JSON.stringify(definitions),
  });
}

test("former accounts go, and an operator's stays, though it has a service's name", (t) => {
  t.is(step("openstack").stdout, "account openstack\nno account guest\nno account heat\n");
});

test("a removed service keeps its connections and loses its password, but a former seed loses both", (t) => {
  const accounts = { heat: ["heat", "hash"], manila: ["manila", ""], nova: ["/", "hash"] };
  const all = Object.entries(accounts);
  const { stdout } = step("nova-2", {
    permissions: all.map(([user, [vhost]]) => ({ user, vhost })),
    users: all.map(([name, [, hash]]) => ({ name, password_hash: hash, tags: ["openstack-ha"] })),
  });
  t.is(stdout, "account nova-2\ndisabled account heat\nno account nova\n");
});

test("an operator's account is not taken over", (t) => {
  const { status, stdout } = step("cinder");
  t.is(status, 1);
  t.regex(stdout, /^expected no RabbitMQ account cinder, .* Fix: /);
});
