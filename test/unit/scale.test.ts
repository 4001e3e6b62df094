import test from "ava";
import type { StepDocument } from "../../components/core/document";
import { digest } from "../../components/util/render";
import { Library, MANY_HOSTS, namedIn, wholeDocument } from "../../components/core/shared";
import { leastShare } from "../../components/config/controller-size";
import type { HostConfig } from "../../components/config";
import { batchSize, inBatches } from "../../components/procedures/batch-plan";
import { parsedCloud, validOptions } from "../fixtures/config/fixtures";
import { Room, step } from "./support/runner";

// What large clouds need: batches, shared texts, lists of steps, and workers that follow the controllers' size.

function batches(roles: string, size: number): string[] {
  const hosts = roles.split(" ").map((each, i) => ({
    name: `${each}${i}`,
    roles: each.split("+") as unknown as HostConfig["roles"],
  }));
  return inBatches(hosts, size).map((batch) => batch.map(({ name }) => name).join(" "));
}

test("the first batch is one plain compute host", (t) => {
  t.deepEqual(batches("storage compute+storage compute compute compute", 3), [
    "compute2",
    "storage0 compute+storage1 compute3",
    "compute4",
  ]);
});

test("no two gateways are in one batch", (t) => {
  t.deepEqual(batches("network network compute compute network", 4), [
    "compute2",
    "network0 compute3",
    "network1",
    "network4",
  ]);
});

test("a batch is a share of the hosts without a controller, and at least one", (t) => {
  const { hosts } = parsedCloud(validOptions(), "dev");
  const [controller, compute] = [hosts[0]!, hosts.at(-1)!];
  const size = (count: number, percent: number) =>
    batchSize({
      batches: { percent },
      hosts: [controller, controller, controller, ...Array.from({ length: count }, () => compute)],
    });
  t.deepEqual([size(2, 20), size(497, 20), size(47, 100)], [1, 99, 47]);
});

const LONG = "# the same on every host\n".repeat(20);

function documents(count: number): StepDocument[] {
  return Array.from({ length: count }, (_, i) => ({
    step: { host: `cmp${i}`, service: "demo", stage: "configure" },
    files: {
      "/alike": { content: LONG },
      "/own": { content: `${LONG}host = cmp${i}\n` },
      "/short": { content: "a\n" },
    },
    script: `${LONG}true\n`,
  }));
}

test("long texts that many hosts have are shared, and give the same document again", (t) => {
  const all = documents(MANY_HOSTS);
  const library = new Library(all, "runner");
  const short = library.shortened(all[3]!);
  t.deepEqual(namedIn(JSON.stringify(short)), [digest(LONG), digest(`${LONG}true\n`)]);
  t.deepEqual(wholeDocument(short, library.texts), all[3]);
  t.is(wholeDocument(short, new Map()), undefined);
  t.is(new Library(all.slice(1), "runner").texts.size, 0);
});

test("a user's text that mentions a shared text stays text", (t) => {
  const content = 'name = "${shared:abc}"\n';
  const document = { ...documents(1)[0]!, files: { "/own": { content } } };
  t.deepEqual(namedIn(JSON.stringify(document)), []);
  t.deepEqual(wholeDocument(document, new Map()), document);
});

test("the runner applies a list in its order, only the named steps, and none after a failure", async (t) => {
  const r = new Room();
  t.teardown(() => {
    r.remove();
  });
  const list = ["a", "b", "bad", "c"].map((service) =>
    step({
      step: { service },
      script: `echo ${service} >>${r.at("host/ran")}\n[[ ${service} != bad ]] || fail "it broke"\n`,
    }),
  );
  const some = await r.apply(list, "--only=c-configure,a-configure");
  t.is(some.stdout, "a-configure: unchanged\nc-configure: unchanged\n");
  const all = await r.apply(list);
  t.is(all.status, 1);
  t.regex(all.stderr, /^bad configure on ctl1: it broke/);
  t.is(r.read("host/ran"), "a\nc\na\nb\nbad\n");
});

test("the runner fills in shared texts, and runs no step while one is missing", async (t) => {
  const r = new Room();
  t.teardown(() => {
    r.remove();
  });
  const list = [
    step({ step: { service: "a" }, script: `touch ${r.at("host/ran")}\n` }),
    step({ files: { [r.at("host/file")]: { content: "${shared:abc}" } } }),
  ];
  const before = r.tree(r.at("host"));
  t.regex((await r.apply(list)).stderr, /^expected .*shared\/abc on ctl1, got none\. Fix: /);
  t.deepEqual(r.tree(r.at("host")), before);
  r.write("run/shared/abc", "line\r\n");
  t.is((await r.apply(list)).status, 0);
  t.is(r.read("host/file"), "line\r\n");
});

function sized(more: Record<string, unknown>): number[] {
  const { galera, keystone, memcached, workers } = parsedCloud(
    { ...validOptions(), keystone: {}, ...more },
    "dev",
  );
  return [workers.apiProcesses, keystone.processes, galera.bufferPoolMiB, memcached.memoryMiB];
}

test("workers and caches follow controllerSize, and an option wins", (t) => {
  t.deepEqual(sized({ controllerSize: { cpus: 4, memoryGiB: 8 } }), sized({}));
  const controllerSize = { cpus: 32, memoryGiB: 128 };
  t.deepEqual(sized({ controllerSize }), [8, 16, 15360, 1920]);
  t.deepEqual(sized({ controllerSize, workers: { apiProcesses: 3 } }), [3, 16, 15360, 1920]);
  // Little memory limits many processors.
  t.deepEqual(sized({ controllerSize: { cpus: 64, memoryGiB: 16 } }), [2, 4, 1024, 128]);
});

test("the smallest controller counts, without what its servers and OSDs need", (t) => {
  t.deepEqual(
    leastShare([
      { roles: ["controller", "compute"], cpus: 64, memoryGiB: 512 },
      { roles: ["controller", "storage"], cpus: 48, memoryGiB: 128 },
      { roles: ["compute"], cpus: 2, memoryGiB: 4 },
    ]),
    { cpus: 16, memoryGiB: 64 },
  );
});
