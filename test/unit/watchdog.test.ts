import { type ChildProcess, spawn } from "node:child_process";
import * as fs from "node:fs";
import * as os from "node:os";
import * as path from "node:path";
import test, { type ExecutionContext } from "ava";
import { eventually } from "../../components/access/openstack";
import { freePort, until } from "./support/runner";

// components/hosts/watchdog/watchdog.py with real processes. Each has a file with its process id, as MariaDB has.

const PROGRAM = path.join(__dirname, "../../components/hosts/watchdog/watchdog.py");
// After a request for /1000, it answers 1000 ms late and uses CPU time.
const SERVER = `let delay = 0;
require("http").createServer(({ url }, answer) => {
  setTimeout(() => answer.end(), delay);
  if (url === "/") return;
  delay = Number(url.slice(1));
  setInterval(() => 0, 50);
}).listen(PORT, "127.0.0.1")`;

class Room {
  private readonly folder = fs.mkdtempSync(path.join(os.tmpdir(), "openstack-ha-watchdog-"));
  private readonly children: ChildProcess[] = [];
  /** What the watchdog has printed. */
  private said = "";

  constructor(t: ExecutionContext) {
    t.teardown(() => {
      for (const child of this.children) child.kill("SIGKILL");
      fs.rmSync(this.folder, { recursive: true, maxRetries: 3 });
    });
  }

  start(command: string, ...args: string[]): ChildProcess {
    const child = spawn(command, args, { stdio: ["ignore", "pipe", "inherit"] });
    this.children.push(child);
    return child;
  }

  pidFile({ pid }: ChildProcess): string {
    const file = path.join(this.folder, `${pid}.pid`);
    fs.writeFileSync(file, `${pid}\n`);
    return file;
  }

  watch(daemons: object): void {
    const file = path.join(this.folder, "daemons.json");
    fs.writeFileSync(file, JSON.stringify(daemons));
    const { stdout } = this.start("python3", PROGRAM, file);
    stdout!.setEncoding("utf8").on("data", (text: string) => (this.said += text));
  }

  /** Waits for a whole line of the watchdog, which can arrive after the daemon has ended. */
  async report(): Promise<string> {
    await until("a line of the watchdog", () => this.said.includes("\n"), 30);
    return this.said.split("\n")[0]!;
  }

  /** A command for `needs` that counts how often the watchdog looks at a daemon, and then runs `more`. */
  counter(more = ""): { needs: string[]; looks: (count: number) => Promise<void> } {
    const file = path.join(fs.mkdtempSync(path.join(this.folder, "looks-")), "count");
    fs.writeFileSync(file, "");
    const looks = (count: number): Promise<void> => {
      const goal = fs.statSync(file).size + count;
      return until(`${count} more looks`, () => fs.statSync(file).size >= goal, 60);
    };
    return { needs: ["sh", "-c", `echo >>${file}; ${more}`], looks };
  }
}

async function server(room: Room): Promise<{ child: ChildProcess; url: string }> {
  const port = await freePort();
  const child = room.start("node", "-e", SERVER.replaceAll("PORT", String(port)));
  const url = `http://127.0.0.1:${port}/`;
  await eventually("a server", 20, async () => (await fetch(url)).ok || undefined, 100);
  return { child, url };
}

const ended = ({ signalCode }: ChildProcess): Promise<true | undefined> =>
  Promise.resolve(signalCode === "SIGKILL" || undefined);

test("a server that hangs is killed, if another host's answers", async (t) => {
  const room = new Room(t);
  const [hangs, peer, lonely] = [await server(room), await server(room), await server(room)];
  const watched = ({ child, url }: typeof hangs, peers: string[]): object => ({
    seconds: 1,
    url,
    peers,
    pid_file: room.pidFile(child),
  });
  const { needs, looks } = room.counter();
  room.watch({
    hangs: watched(hangs, [peer.url]),
    // Port 1 is never given to another test's server.
    lonely: { ...watched(lonely, ["http://127.0.0.1:1/"]), needs },
    works: watched(peer, [hangs.url]),
  });
  // Each has to answer the watchdog once before it can hang.
  await looks(5);
  hangs.child.kill("SIGSTOP");
  lonely.child.kill("SIGSTOP");
  t.true(await eventually("its end", 30, () => ended(hangs.child), 100));
  t.regex(await room.report(), /^hangs hangs: no answer for \d+ s; killed$/);
  await looks(6);
  t.is(lonely.child.signalCode, null, "nobody answers: the cause is elsewhere");
  t.is(peer.child.signalCode, null);
});

test("a command that isn't installed yet ends neither the watchdog nor the daemon", async (t) => {
  const room = new Room(t);
  const daemon = room.start("sleep", "600");
  const { needs, looks } = room.counter();
  room.watch({
    early: { seconds: 0.3, command: ["not-installed"], needs, pid_file: room.pidFile(daemon) },
  });
  await looks(8);
  t.is(daemon.signalCode, null);
});

test("an API whose workers all wait in long requests is left alone, unless it stops", async (t) => {
  const room = new Room(t);
  const { child, url } = await server(room);
  const { needs, looks } = room.counter();
  room.watch({ api: { seconds: 2, busy_seconds: 600, url, needs, pid_file: room.pidFile(child) } });
  await looks(5);
  await fetch(`${url}600000`);
  // Without busy_seconds it gets 18.
  await looks(22);
  t.is(child.signalCode, null);
  child.kill("SIGSTOP");
  t.true(await eventually("its end", 60, () => ended(child), 100));
});

test("a daemon that must stop is killed without waiting for its time limit", async (t) => {
  const room = new Room(t);
  const child = room.start("sleep", "600");
  room.watch({ full: { seconds: 3600, kill_if: ["true"], pid_file: room.pidFile(child) } });
  t.is(await room.report(), "full must stop: true; killed");
});

test("a busy server is left alone if it answers late, and killed if it never does", async (t) => {
  const room = new Room(t);
  const [late, never] = [await server(room), await server(room)];
  const { needs, looks } = room.counter();
  room.watch({
    late: { seconds: 2, url: late.url, needs, pid_file: room.pidFile(late.child) },
    never: { seconds: 2, url: never.url, pid_file: room.pidFile(never.child) },
  });
  await looks(5);
  await fetch(`${late.url}1500`);
  await fetch(`${never.url}600000`);
  t.true(await eventually("its end", 60, () => ended(never.child), 100));
  t.regex(await room.report(), /^never hangs: no answer for \d+ s; killed$/);
  await looks(6);
  t.is(late.child.signalCode, null);
});

test("a daemon without a URL is killed if it uses no CPU time, and left alone otherwise", async (t) => {
  const room = new Room(t);
  const busy = room.start("node", "-e", "setInterval(() => 0, 50)");
  const hangs = room.start("node", "-e", "setInterval(() => 0, 50)");
  const { needs, looks } = room.counter();
  room.watch({
    busy: { seconds: 2, pid_file: room.pidFile(busy) },
    hangs: { seconds: 2, needs, pid_file: room.pidFile(hangs) },
    "not there": { seconds: 1, pid_file: "/nonexistent" },
  });
  await looks(3);
  hangs.kill("SIGSTOP");
  t.true(await eventually("its end", 30, () => ended(hangs), 100));
  t.is(busy.signalCode, null);
});

test("an idle daemon that its command wake reaches is left alone until it hangs", async (t) => {
  const room = new Room(t);
  const idle = room.start(
    "python3",
    "-c",
    "import signal\nsignal.signal(signal.SIGWINCH, lambda *_: 0)\nwhile True: signal.pause()",
  );
  const asleep = room.start("sleep", "600");
  const { needs: wake, looks } = room.counter(`kill -WINCH ${idle.pid}`);
  room.watch({
    idle: { seconds: 1, wake, pid_file: room.pidFile(idle) },
    "wake is missing": { seconds: 1, wake: ["/nonexistent"], pid_file: room.pidFile(asleep) },
    "wake fails": { seconds: 1, wake: ["false"], pid_file: room.pidFile(asleep) },
  });
  await looks(20);
  t.is(asleep.signalCode, null, "nothing woke it");
  t.is(idle.signalCode, null);
  idle.kill("SIGSTOP");
  t.true(await eventually("its end", 30, () => ended(idle), 100));
});

test("a daemon without what it needs is killed, though it works", async (t) => {
  const room = new Room(t);
  const busy = room.start("node", "-e", "setInterval(() => 0, 50)");
  const file = room.pidFile(busy);
  const lost = `${file}.lost`;
  const { needs, looks } = room.counter(`[ ! -e ${lost} ] || exec sleep 60`);
  room.watch({ busy: { seconds: 1, needs, pid_file: file } });
  await looks(6);
  t.is(busy.signalCode, null);
  fs.writeFileSync(lost, "");
  t.true(await eventually("its end", 60, () => ended(busy), 100));
  t.regex(await room.report(), /^busy hangs: no answer to sh for \d+ s; killed$/);
});

test("a daemon is killed when its command kill_if succeeds, and not while that fails", async (t) => {
  const room = new Room(t);
  const busy = room.start("node", "-e", "setInterval(() => 0, 50)");
  const file = room.pidFile(busy);
  const { needs, looks } = room.counter(`[ -e ${file}.full ]`);
  room.watch({ busy: { seconds: 2, kill_if: needs, pid_file: file } });
  await looks(3);
  t.is(busy.signalCode, null);
  fs.writeFileSync(`${file}.full`, "");
  t.true(await eventually("its end", 30, () => ended(busy), 100));
  t.regex(await room.report(), /^busy must stop: sh .*; killed$/);
});
