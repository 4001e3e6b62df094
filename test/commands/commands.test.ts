import { execFileSync } from "node:child_process";
import * as fs from "node:fs";
import * as path from "node:path";
import test from "ava";
import { command, commandLine } from "../ssh/support/command";
import { Project, REPOSITORY } from "../engine/support/engine";

test("destroy says what happens to existing servers, and does nothing unasked", async (t) => {
  const project = await Project.open("metal");
  t.teardown(() => {
    project.close();
  });
  const file = project.configFile("metal", "metal", { backend: "inventory" });
  fs.copyFileSync(file, path.join(project.work, "Pulumi.metal.yaml"));
  const destroy = ["destroy", "--stack", "metal"];
  const asked = await command(project, { enter: ["env"] }, ...destroy);
  t.is(asked.status, 2);
  t.regex(asked.stderr, /^metal \(bare metal, 0 hosts\)$/m);
  t.regex(asked.stderr, /only forgets the cloud: its hosts keep running, .* data on them/);
  t.regex(asked.stderr, /Nothing was changed: .* Fix: add --yes/);
  const answered = await command(project, { enter: ["env"] }, ...destroy, "--yes");
  t.is(answered.status, 0, answered.stdout + answered.stderr);
});

test("precheck prints the public key for the servers, unless the operator has set a private one", async (t) => {
  const project = await Project.open("metal");
  t.teardown(() => {
    project.close();
  });
  const stackFile = path.join(project.work, "Pulumi.metal.yaml");
  const example = fs.readFileSync(path.join(REPOSITORY, "Pulumi.production.example.yaml"), "utf8");
  fs.appendFileSync(stackFile, example);
  const cloud = (words: string, input = ""): string => {
    const line = commandLine(project, { enter: ["env"] }, ...`${words} -s metal`.split(" "));
    return execFileSync(line.program, line.args, { env: line.options.env, input }).toString();
  };
  t.regex(cloud("precheck --public-key"), /^ssh-ed25519 \S{68}.*\n$/);

  const key = path.join(project.folder, "key");
  execFileSync("ssh-keygen", ["-q", "-t", "ed25519", "-N", "", "-f", key]);
  const privateKey = fs.readFileSync(key, "utf8");
  cloud("config set sshPrivateKey --secret", privateKey);
  t.false(fs.readFileSync(stackFile, "utf8").includes(privateKey.split("\n")[1]!));
  t.is(cloud("config get sshPrivateKey").trim(), privateKey.trim());
  t.throws(() => cloud("precheck --public-key"), {
    message: /sshPrivateKey is set.*ssh-keygen -y/,
  });
});
