// The contract of command:remote:*, against a real SSH server on loopback, driven by the real engine.

import { createHash } from "node:crypto";
import { existsSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { connect, createServer } from "node:net";
import { join } from "node:path";
import { local, remote } from "@pulumi/command";
import type { types } from "@pulumi/command";
import * as pulumi from "@pulumi/pulumi";
import test from "ava";
import { saying, Session } from "./support/session";
import type { Outcome } from "./support/session";
import {
  freePort,
  generateKey,
  listen,
  startAgent,
  startSshd,
  user,
  withPasswordUser,
} from "./support/sshd";
import type { Agent, Key, SshServer } from "./support/sshd";
import { eventually, sleep, temporaryFolder } from "./support/toolchain";

type Connection = types.input.remote.ConnectionArgs;

const folder = temporaryFolder("remote");
const at = (name: string): string => join(folder.path, name);
const read = (name: string): string => readFileSync(at(name), "utf8");
const lines = (name: string): string[] => read(name).split("\n").filter(Boolean);
const sha256 = (text: string): string => createHash("sha256").update(text).digest("hex");

let key: Key;
let server: SshServer;
let session: Session;

/** How to reach the server, with changes. */
const connection = (changes: Partial<Connection> = {}): Connection => ({
  host: "127.0.0.1",
  port: server.port,
  user,
  privateKey: key.private,
  ...changes,
});

test.before(async () => {
  key = generateKey(at("id"));
  server = await startSshd(at("sshd"), { authorized: [key.public] });
  session = await Session.open(folder.path, "main");
});

test.after.always(async () => {
  await session.destroy();
  server.stop();
  folder.remove();
});

const MIB = 1024 * 1024;
const LARGE = "0123456789abcde\n".repeat(MIB / 16);

// One life of a stack with many resources: each stage of it is one `up`, on which the tests below look.

interface Version {
  text: string;
  greeting: string;
  trigger: string;
  remotePath: string;
  dialErrorLimit: number;
  deleteText: string;
}

const first: Version = {
  text: "one",
  greeting: "hello",
  trigger: "a",
  remotePath: "copied/deep/file",
  dialErrorLimit: 10,
  deleteText: "first",
};

function program(version: Version): pulumi.automation.PulumiFn {
  return () => {
    const usual = connection();
    // Each run of a command leaves a line in a log of its own.
    const logged = (name: string, what: string): string => `echo ${what} >>${at(`${name}.log`)}`;
    const make = (
      name: string,
      args: Omit<remote.CommandArgs, "connection"> & { connection?: Connection },
      options?: pulumi.CustomResourceOptions,
    ): remote.Command => new remote.Command(name, { connection: usual, ...args }, options);

    const basic = make("basic", {
      create: "printf 'out\\n\\n'; printf 'err\\n' >&2",
    });
    const stdin = make("stdin", { create: "cat", stdin: "two\nlines" });
    const environment = make("environment", {
      create: "echo $GREETING",
      environment: { GREETING: version.greeting },
    });
    const nothing = make("nothing", { stdin: version.text });
    const updated = make("updated", {
      create: `${logged("updated", "create")}; echo created`,
      update: `${logged("updated", "update")}; echo "$PULUMI_COMMAND_STDOUT+"; echo "$PULUMI_COMMAND_STDERR+" >&2`,
      delete: logged("updated", '"delete $PULUMI_COMMAND_STDOUT"'),
      stdin: version.text,
    });
    const recreated = make("recreated", {
      create: `${logged("recreated", "create")}; echo "[$PULUMI_COMMAND_STDOUT]"; echo e >&2`,
      addPreviousOutputInEnv: false,
      stdin: version.text,
    });
    make("triggered", {
      create: logged("triggered", `create-${version.trigger}`),
      update: logged("triggered", "update"),
      delete: logged("triggered", `delete-${version.trigger}`),
      triggers: [version.trigger, { nested: version.trigger }],
    });
    make("reconnected", {
      create: logged("reconnected", "create"),
      connection: connection({ dialErrorLimit: version.dialErrorLimit }),
    });
    make("delete-changed", {
      create: logged("delete-changed", "create"),
      delete: logged("delete-changed", `delete-${version.deleteText}`),
    });
    for (const logging of ["stdout", "stderr", "stdoutAndStderr", "none"] as const) {
      make(`logging-${logging}`, { create: "echo is-out; echo is-err >&2", logging });
    }
    make("logging-unset", { create: "echo is-out; echo is-err >&2" });

    const copy = (
      name: string,
      source: pulumi.asset.Asset | pulumi.asset.Archive,
      remotePath: string,
      changes: Partial<remote.CopyToRemoteArgs> = {},
    ): remote.CopyToRemote =>
      new remote.CopyToRemote(name, { connection: usual, source, remotePath, ...changes });
    copy("copy-file", new pulumi.asset.FileAsset(at("source.txt")), at(version.remotePath));
    copy("copy-text", new pulumi.asset.StringAsset(version.text), at("copied/text"));
    copy("copy-into", new pulumi.asset.FileAsset(at("source.txt")), at("existing"));
    copy("copy-directory", new pulumi.asset.FileArchive(at("tree")), at("trees"));
    copy("copy-content", new pulumi.asset.FileArchive(`${at("tree")}/`), at("content"));
    copy("copy-unpacked", new pulumi.asset.FileArchive(at("packed.zip")), at("as-it-is.zip"));
    copy("copy-triggered", new pulumi.asset.StringAsset("same"), at("copied/triggered"), {
      triggers: [version.trigger],
    });
    copy("copy-reconnected", new pulumi.asset.StringAsset("as made"), at("copied/reconnected"), {
      connection: connection({ dialErrorLimit: version.dialErrorLimit }),
    });
    // eslint-disable-next-line @typescript-eslint/no-deprecated -- part of the contract all the same
    new remote.CopyFile("copy-old", {
      connection: connection({ dialErrorLimit: version.dialErrorLimit }),
      localPath: at("source.txt"),
      remotePath: at("copied-old"),
    });

    return Promise.resolve({
      basic: basic.stdout,
      basicErr: basic.stderr,
      stdin: stdin.stdout,
      environment: environment.stdout,
      nothing: nothing.stdout,
      updated: updated.stdout,
      updatedErr: updated.stderr,
      recreated: recreated.stdout,
      secret: recreated.connection,
    });
  };
}

/** The operations on all resources whose names start so. */
const operations = (outcome: Outcome, ...names: string[]): Record<string, string[] | undefined> =>
  Object.fromEntries(names.map((name) => [name, outcome.operations[name]]));

test.serial("a preview of what is to be created runs nothing", async (t) => {
  writeFileSync(at("source.txt"), "a source\n");
  mkdirSync(at("tree/below"), { recursive: true });
  mkdirSync(at("existing"));
  writeFileSync(at("tree/a"), "A");
  writeFileSync(at("tree/below/b"), "B");
  writeFileSync(at("packed.zip"), Buffer.from("504b0506".padEnd(44, "0"), "hex"));

  const outcome = await session.preview(program(first));
  t.is(outcome.error, undefined);
  t.deepEqual([...new Set(Object.values(outcome.operations).flat())], ["create"]);
  t.false(existsSync(at("updated.log")));
  t.false(existsSync(at("copied")));
});

test.serial("create runs each command once and keeps what it prints", async (t) => {
  const outcome = await session.up(program(first));
  t.is(outcome.error, undefined);
  const { outputs } = outcome;
  // Exactly one line end is taken off.
  t.is(outputs.basic, "out\n");
  t.is(outputs.basicErr, "err");
  t.is(outputs.stdin, "two\nlines");
  t.is(outputs.environment, "hello");
  t.is(outputs.nothing, "");
  t.is(outputs.updated, "created");
  t.is(outputs.recreated, "[]");
  t.deepEqual(lines("updated.log"), ["create"]);
  t.deepEqual(lines("triggered.log"), ["create-a"]);

  t.is(read("copied/deep/file"), "a source\n");
  t.is(read("copied/text"), "one");
  t.is(read("existing/source.txt"), "a source\n");
  t.is(read("trees/tree/below/b"), "B");
  t.is(read("content/below/b"), "B");
  t.deepEqual(readFileSync(at("as-it-is.zip")), readFileSync(at("packed.zip")));
  t.is(read("copied-old"), "a source\n");

  const logged = (name: string): string[] =>
    outcome.messages
      .filter((m) => m.resource === `logging-${name}` && m.severity === "info")
      .map((m) => `${m.ephemeral ? "" : "kept "}${m.text.trim()}`)
      .sort();
  t.deepEqual(logged("stdout"), ["is-out"]);
  t.deepEqual(logged("stderr"), ["is-err"]);
  t.deepEqual(logged("stdoutAndStderr"), ["is-err", "is-out"]);
  t.deepEqual(logged("unset"), ["is-err", "is-out"]);
  t.deepEqual(logged("none"), []);
});

test.serial("the connection is stored encrypted", async (t) => {
  const stored = session.stored();
  t.false(stored.includes("PRIVATE KEY"));
  t.false(stored.includes(String(server.port)));
  const outputs = await session.stack.outputs();
  t.true(outputs.secret?.secret);
});

test.serial("without a change nothing is done, and a refresh finds nothing", async (t) => {
  const refresh = await session.refresh();
  t.deepEqual([...new Set(Object.values(refresh.operations).flat())], ["refresh"]);
  const outcome = await session.up(program(first));
  t.deepEqual([...new Set(Object.values(outcome.operations).flat())], ["same"]);
  t.deepEqual(lines("updated.log"), ["create"]);
});

test.serial(
  "a change of an input runs update, else create, and gives it what was printed before",
  async (t) => {
    const version = { ...first, text: "two", greeting: "bye" };
    const preview = await session.preview(program(version));
    t.deepEqual(lines("updated.log"), ["create"]);
    const changed = ["updated", "recreated", "environment", "nothing", "copy-text"];
    const all = Object.fromEntries(changed.map((name) => [name, ["update"]]));
    t.deepEqual(operations(preview, ...changed), all);
    t.deepEqual(operations(preview, "basic"), { basic: ["same"] });

    const outcome = await session.up(program(version));
    t.is(outcome.error, undefined);
    t.deepEqual(operations(outcome, ...changed), all);
    t.deepEqual(lines("updated.log"), ["create", "update"]);
    t.is(outcome.outputs.updated, "created+");
    t.is(outcome.outputs.updatedErr, "+");
    t.deepEqual(lines("recreated.log"), ["create", "create"]);
    t.is(outcome.outputs.recreated, "[]");
    t.is(outcome.outputs.environment, "bye");
    t.is(read("copied/text"), "two");
  },
);

test.serial(
  "a trigger replaces: the new one is created before the old one is deleted",
  async (t) => {
    const version = { ...first, text: "two", greeting: "bye", trigger: "b" };
    const outcome = await session.up(program(version));
    t.is(outcome.error, undefined);
    const replaced = ["create-replacement", "replace", "delete-replaced"];
    t.deepEqual(operations(outcome, "triggered"), { triggered: replaced });
    t.deepEqual(operations(outcome, "copy-triggered"), { "copy-triggered": replaced });
    t.deepEqual(lines("triggered.log"), ["create-a", "create-b", "delete-a"]);
  },
);

test.serial(
  "a change of the connection or of delete runs create; a copy is not repeated",
  async (t) => {
    const version = { ...first, text: "two", greeting: "bye", trigger: "b" };
    writeFileSync(at("copied/reconnected"), "changed by hand");
    const outcome = await session.up(
      program({ ...version, dialErrorLimit: 11, deleteText: "second" }),
    );
    t.is(outcome.error, undefined);
    t.deepEqual(operations(outcome, "reconnected", "delete-changed", "copy-reconnected"), {
      reconnected: ["update"],
      "delete-changed": ["update"],
      "copy-reconnected": ["update"],
    });
    t.deepEqual(lines("reconnected.log"), ["create", "create"]);
    t.deepEqual(lines("delete-changed.log"), ["create", "create"]);
    t.is(read("copied/reconnected"), "changed by hand");
    // CopyFile knows no update.
    t.deepEqual(outcome.operations["copy-old"], [
      "create-replacement",
      "replace",
      "delete-replaced",
    ]);
  },
);

test.serial("a copy follows its source and its destination, and removes nothing", async (t) => {
  writeFileSync(at("source.txt"), "another source\n");
  const version = { ...first, text: "two", greeting: "bye", trigger: "b" };
  const outcome = await session.up(
    program({ ...version, dialErrorLimit: 11, deleteText: "second", remotePath: "moved/file" }),
  );
  t.is(outcome.error, undefined);
  t.deepEqual(outcome.operations["copy-file"], ["update"]);
  t.is(read("moved/file"), "another source\n");
  t.is(read("copied/deep/file"), "a source\n");
  t.is(read("existing/source.txt"), "another source\n");
});

test.serial("destroy runs delete as it was stored, with what was printed last", async (t) => {
  const outcome = await session.destroy();
  t.is(outcome.error, undefined);
  t.deepEqual(lines("updated.log").at(-1), "delete created+");
  t.deepEqual(lines("triggered.log").at(-1), "delete-b");
  t.deepEqual(lines("delete-changed.log").at(-1), "delete-second");
  t.true(existsSync(at("moved/file")));
  t.deepEqual(await session.names(), []);
});

test.serial("every way to log in", async (t) => {
  const encrypted = generateKey(at("encrypted"), "ed25519", "a passphrase");
  const old = generateKey(at("rsa"), "rsa");
  const later = await freePort();
  const password = "not in /etc/shadow";
  const wrapper = withPasswordUser(at("namespace"), "contract", password);
  const authorized = [key.public, encrypted.public, old.public];
  const others = [
    await startSshd(at("sshd-rsa"), { authorized, hostKeyType: "rsa" }),
    await startSshd(at("sshd-password"), {
      authorized: [],
      config: ["PasswordAuthentication yes"],
      ...(wrapper && { wrapper }),
    }),
  ];
  const [withRsa, withPassword] = others as [SshServer, SshServer];
  const agent: Agent = await startAgent(folder.path, at("id"));
  const keyless = { host: "127.0.0.1", port: server.port, user };
  const logins: Record<string, Connection> = {
    "ecdsa-host-key": connection({ hostKey: server.hostKey.public }),
    "rsa-key": connection({ port: withRsa.port, privateKey: old.private }),
    "encrypted-key": connection({
      port: withRsa.port,
      privateKey: encrypted.private,
      privateKeyPassword: "a passphrase",
    }),
    agent: { ...keyless, agentSocketPath: agent.socket },
    proxy: connection({
      proxy: { host: "127.0.0.1", port: withRsa.port, user, privateKey: key.private },
    }),
    "proxy-by-host-key": connection({
      hostKey: server.hostKey.public,
      proxy: { host: "127.0.0.1", port: withRsa.port, user, agentSocketPath: agent.socket },
    }),
    ...(wrapper && {
      password: { ...keyless, port: withPassword.port, user: "contract", password },
    }),
    // Comes up only later; there is no limit to the tries.
    late: connection({ port: later, dialErrorLimit: -1 }),
    "no-dial-timeout": connection({ perDialTimeout: 0 }),
  };
  if (wrapper === undefined) t.log("no rights to add a user; login by password was not tested");
  void sleep(4_000).then(async () => {
    others.push(await startSshd(at("sshd-late"), { authorized, port: later }));
  });
  const outcome = await session.up(() => {
    const entries = Object.entries(logins).map(([name, how]) => {
      const command = new remote.Command(name, {
        connection: how,
        create: "echo in",
        addPreviousOutputInEnv: false,
      });
      return [name, command.stdout] as const;
    });
    return Promise.resolve(Object.fromEntries(entries));
  });
  t.is(outcome.error, undefined);
  t.deepEqual(outcome.outputs, Object.fromEntries(Object.keys(logins).map((name) => [name, "in"])));
  t.regex(saying(outcome, "late", "info"), /Dial 1\/inf failed: retrying/);
  agent.stop();
  await session.destroy();
  for (const other of others) other.stop();
});

test.serial("every failure is told, and what has failed is not in the state", async (t) => {
  const refused = await freePort();
  const stranger = generateKey(at("stranger"));
  const withRsa = await startSshd(at("sshd-rsa-host"), {
    authorized: [key.public],
    hostKeyType: "rsa",
  });
  const proxy = { host: "127.0.0.1", port: server.port, user, privateKey: key.private };
  const fails: Record<string, Partial<remote.CommandArgs>> = {
    "exit-code": { create: "echo before; echo why >&2; exit 3" },
    signal: { create: "kill -9 $$" },
    unaccepted: { create: "true", environment: { NOT_ACCEPTED: "x" } },
    refused: { create: "true", connection: connection({ port: refused, dialErrorLimit: 2 }) },
    "no-retry": { create: "true", connection: connection({ port: refused, dialErrorLimit: 0 }) },
    "proxy-refused": {
      create: "true",
      connection: connection({
        proxy: { host: "127.0.0.1", port: refused, user, dialErrorLimit: 1 },
      }),
    },
    "behind-proxy-refused": {
      create: "true",
      connection: connection({
        port: refused,
        dialErrorLimit: 1,
        proxy: { host: "127.0.0.1", port: server.port, user, privateKey: key.private },
      }),
    },
    "host-key": {
      create: "true",
      connection: connection({ hostKey: stranger.public, dialErrorLimit: 1 }),
    },
    "not-authorized": {
      create: "true",
      connection: connection({ privateKey: stranger.private, dialErrorLimit: 1 }),
    },
    "not-a-key": { create: "true", connection: connection({ privateKey: "nonsense" }) },
    "no-agent": {
      create: "true",
      connection: connection({ agentSocketPath: at("nowhere.sock") }),
    },
    "rsa-host-key": {
      create: "true",
      connection: connection({
        port: withRsa.port,
        hostKey: withRsa.hostKey.public,
        dialErrorLimit: 1,
      }),
    },
    "behind-proxy-host-key": {
      create: "true",
      connection: connection({ hostKey: stranger.public, dialErrorLimit: 1, proxy }),
    },
    "behind-proxy-not-authorized": {
      create: "true",
      connection: connection({ privateKey: stranger.private, dialErrorLimit: 1, proxy }),
    },
  };
  const outcome = await session.up(
    () => {
      for (const [name, args] of Object.entries(fails)) {
        new remote.Command(name, { connection: connection(), ...args });
      }
      new remote.CopyToRemote("copy-no-source", {
        connection: connection(),
        source: new pulumi.asset.FileArchive(at("tree")),
        remotePath: at("source.txt"),
      });
      new remote.CopyToRemote("copy-text-onto-directory", {
        connection: connection(),
        source: new pulumi.asset.StringAsset("x"),
        remotePath: at("tree"),
      });
      // eslint-disable-next-line @typescript-eslint/no-deprecated -- part of the contract all the same
      new remote.CopyFile("copy-old-no-source", {
        connection: connection(),
        localPath: at("no-such-file"),
        remotePath: at("x"),
      });
      return Promise.resolve();
    },
    { continueOnError: true },
  );
  withRsa.stop();
  t.not(outcome.error, undefined);
  t.true(outcome.milliseconds < 60_000, `took ${outcome.milliseconds} ms`);
  const told = (name: string, what: RegExp): void => {
    t.regex(saying(outcome, name, "error"), what, name);
  };
  told(
    "exit-code",
    /Process exited with status 3: running "echo before; echo why >&2; exit 3":\n(before\nwhy|why\nbefore)\n/,
  );
  told("signal", /Process exited with status 137 from signal KILL: running "kill -9 \$\$"/);
  told("unaccepted", /could not set environment variable "NOT_ACCEPTED"/);
  told("unaccepted", /AcceptEnv/);
  told(
    "refused",
    /after 2 failed attempts: dial tcp 127\.0\.0\.1:\d+: connect: connection refused/,
  );
  t.regex(saying(outcome, "refused", "info"), /Dial 1\/2 failed: retrying/);
  told("no-retry", /after 0 failed attempts: /);
  told("proxy-refused", /proxy: after 1 failed attempts: .*connection refused/);
  told("behind-proxy-refused", /proxy: after 1 failed attempts: ssh: rejected: connect failed/);
  told("host-key", /ssh: host key mismatch/);
  told("not-authorized", /unable to authenticate/);
  told("not-a-key", /ssh: no key found/);
  told("no-agent", /dial unix .*nowhere\.sock/);
  told("rsa-host-key", /no common algorithm for host key/);
  told("behind-proxy-host-key", /proxy: after 1 failed attempts: ssh: handshake failed: EOF/);
  told("behind-proxy-not-authorized", /proxy: after 1 failed attempts: ssh: handshake failed: EOF/);
  told("copy-no-source", /source\.txt/);
  told("copy-text-onto-directory", /is a directory/);
  told("copy-old-no-source", /no such file or directory/);
  t.deepEqual(await session.names(), []);
});

test.serial("what can never work is refused before anything is done", async (t) => {
  const misspelt = await session.preview(() => {
    const wrong = { ...connection(), hots: "a slip of the pen" } as Connection;
    new remote.Command("misspelt", { connection: wrong, create: "true" });
    return Promise.resolve();
  });
  t.regex(saying(misspelt, "misspelt", "error"), /hots/);
  const assets = await session.preview(() => {
    new remote.CopyToRemote("assets", {
      connection: connection(),
      source: new pulumi.asset.AssetArchive({ a: new pulumi.asset.StringAsset("x") }),
      remotePath: at("assets"),
    });
    return Promise.resolve();
  });
  t.regex(saying(assets, "assets", "error"), /archive must be a path to a file or directory/);
});

test.serial("a preview refuses a copy whose source is made on the way", async (t) => {
  const outcome = await session.preview(() => {
    const text = new remote.Command("text", { connection: connection(), create: "echo made" });
    new remote.CopyToRemote("made", {
      connection: connection(),
      source: text.stdout.apply((content) => new pulumi.asset.StringAsset(content)),
      remotePath: at("made"),
    });
    return Promise.resolve();
  });
  t.regex(saying(outcome, "made", "error"), /either asset or archive must be set/);
});

test.serial("a failing update leaves the resource as it was, and is tried again", async (t) => {
  const make =
    (stdin: string, update: string): pulumi.automation.PulumiFn =>
    () => {
      const it = new remote.Command("it", {
        connection: connection(),
        create: "cat",
        stdin,
        update,
      });
      return Promise.resolve({ it: it.stdout });
    };
  t.is((await session.up(make("a", "cat"))).outputs.it, "a");
  const failed = await session.up(make("b", "exit 1"));
  t.regex(saying(failed, "it", "error"), /Process exited with status 1: running "exit 1"/);
  const again = await session.up(make("b", "cat"));
  t.deepEqual(again.operations.it, ["update"]);
  t.is(again.outputs.it, "b");
  await session.destroy();
});

test.serial("large input and output arrive whole", async (t) => {
  const large = await Session.open(folder.path, "large");
  const outcome = await large.up(() => {
    const make = (name: string, args: Partial<remote.CommandArgs>): remote.Command =>
      new remote.Command(name, { connection: connection(), logging: "none", ...args });
    const stdin = make("stdin", { create: "sha256sum", stdin: LARGE });
    const output = make("output", {
      create: "head -c 10485760 /dev/zero | tr '\\0' x; echo; echo end >&2",
    });
    // The plugin hangs on such a line, unless it logs nothing.
    const line = make("line", {
      create: "head -c 1048576 /dev/zero | tr '\\0' x; echo; echo end",
    });
    return Promise.resolve({
      stdin: stdin.stdout,
      output: output.stdout.apply((s) => s.length),
      outputErr: output.stderr,
      line: line.stdout.apply((s) => s.length),
    });
  });
  t.is(outcome.error, undefined);
  t.deepEqual(outcome.outputs, {
    stdin: `${sha256(LARGE)}  -`,
    output: 10 * MIB,
    outputErr: "end",
    line: MIB + "\nend".length,
  });
});

test.serial("no time limit ends a command, or a handshake with a silent server", async (t) => {
  // It passes a connection on to the server only when a limit that began later has ended another command.
  const late = createServer((socket) => {
    void eventually(() => existsSync(at("limit-passed")), 600_000).then(() => {
      socket.pipe(connect(server.port, "127.0.0.1")).pipe(socket);
    });
    writeFileSync(at("accepted"), "");
  }).unref();
  const { port } = await listen(late);
  const awaits = (name: string): string => `until [ -e ${at(name)} ]; do sleep 0.2; done`;
  const limited = { customTimeouts: { create: "1s" } };
  const outcome = await session.up(
    () => {
      const create = `touch ${at("begun")}; ${awaits("limit-passed")}`;
      new remote.Command("long", { connection: connection(), create }, limited);
      const impatient = connection({ port, perDialTimeout: 1, dialErrorLimit: 0 });
      new remote.Command("silent", { connection: impatient, create: "true" }, limited);
      const both = new local.Command("both", {
        create: `${awaits("begun")}; ${awaits("accepted")}`,
      });
      new local.Command(
        "clock",
        { create: `(while kill -0 $$; do sleep 0.2; done; touch ${at("limit-passed")}) & wait` },
        { customTimeouts: { create: "2s" }, dependsOn: both },
      );
      return Promise.resolve();
    },
    { continueOnError: true },
  );
  late.close();
  t.regex(saying(outcome, "clock", "error"), /signal: killed/);
  t.deepEqual((await session.names()).sort(), ["both", "long", "silent"]);
  await session.destroy();
});

test.serial("each command leaves its connection open", async (t) => {
  const outcome = await session.up(() => {
    let last: remote.Command | undefined;
    for (let i = 0; i < 4; i++) {
      last = new remote.Command(
        `one-of-many-${i}`,
        {
          connection: connection(),
          create: `ss -Htn state established sport = :${server.port} | wc -l`,
        },
        last && { dependsOn: last },
      );
    }
    return Promise.resolve({ count: last!.stdout });
  });
  t.deepEqual(outcome.outputs, { count: "4" });
  await session.destroy();
});
