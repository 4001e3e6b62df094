import * as fs from "node:fs";
import * as path from "node:path";
import test from "ava";
import { collect } from "../../components/util/process";
import { temporaryFolder } from "./support/runner";

// What the machine of a lab lacks is installed, with a double for apt-get: a machine that has everything but jq, mmdebstrap and
// Python's venv.

const SCRIPTS = path.join(__dirname, "../../scripts");
const FOLDERS = ["/bin", "/sbin", "/usr/bin", "/usr/sbin"];

const asRoot = process.getuid?.() === 0 ? test : test.skip;

asRoot(
  "a plan builds the test image while the lab is set up: who comes second waits, and installs nothing twice",
  async (t) => {
    const folder = temporaryFolder(t);
    const programs = path.join(folder, "programs");
    const log = path.join(folder, "apt");
    fs.mkdirSync(programs);
    const missing = ["apt-get", "jq", "mmdebstrap", "python3"];
    const taken = new Set(missing);
    fs.symlinkSync("/bin/false", path.join(programs, "python3"));
    for (const each of FOLDERS.filter((name) => fs.existsSync(name))) {
      for (const name of fs.readdirSync(each)) {
        if (!taken.has(name)) fs.symlinkSync(path.join(each, name), path.join(programs, name));
        taken.add(name);
      }
    }
    // This machine may lack others, which have names that differ from their packages'.
    for (const script of ["lab/check.sh", "guest/build"]) {
      const check = fs.readFileSync(path.join(SCRIPTS, script), "utf8");
      for (const [, name] of /^TOOLS=\(([^)]*)\)/m.exec(check)![1]!.matchAll(/(\S+):/g)) {
        if (!taken.has(name!)) fs.symlinkSync("/bin/true", path.join(programs, name!));
      }
    }
    const double = `#!/bin/bash
echo "$*" >>${log}
sleep 1
for each in "$@"; do
  case $each in
  -* | install | debian-archive-keyring) ;;
  python3-venv) ln -sf /bin/true "${programs}/python3" ;;
  *) ln -sf "$([[ $each == jq ]] && echo /usr/bin/jq || echo /bin/true)" "${programs}/$each" ;;
  esac
done
`;
    fs.writeFileSync(path.join(programs, "apt-get"), double, { mode: 0o755 });
    const env = {
      ...process.env,
      PATH: programs,
      OPENSTACK_HA_CACHE: path.join(folder, "cache"),
      GUEST_SPEC: '{"suite": "No"}',
    };
    const run = async (script: string, ...args: string[]): Promise<string> => {
      const { stdout, stderr } = await collect(path.join(SCRIPTS, script), args, { env });
      return stdout + stderr;
    };
    const [setup, build] = await Promise.all([
      run("lab/lab", "setup"),
      // It ends where it reads what to build, when it has what it takes.
      run("guest/build"),
    ]);
    t.regex(setup, /created: packages installed/);
    t.regex(build, /suite: expected .* correct GUEST_SPEC/);
    const installs = fs.readFileSync(log, "utf8").match(/^.*\bmmdebstrap\b.*$/gm);
    t.is(installs?.length, 1, fs.readFileSync(log, "utf8"));
    t.regex(fs.readFileSync(log, "utf8"), / python3-venv$/m);
    const again = await run("guest/build");
    t.regex(again, /^error: guest: suite: expected .*\n$/, "nothing else where nothing is missing");
  },
);
