import { spawn, type ChildProcess } from "node:child_process";
import * as fs from "node:fs";
import * as path from "node:path";
import type { Cloud, HostConfig } from "../../../components/config";
import { sshKeyPair } from "../../../components/secrets";
import { REPOSITORY, type Project } from "../../engine/support/engine";
import { SEED } from "../../fixtures/config/fixtures";
import { sshd } from "./sshd";

/** What Keystone's check reports: the ids of two projects. */
const PROJECTS = ["admin a", "service s"];

/** What a host was sent. */
export interface Received {
  readonly host: string;
  /** `haproxy-start`, or the command, where it is no step. */
  readonly what: string;
  readonly began: bigint;
  readonly ended: bigint;
}

/** The runner and the secrets are brought by other commands than the runner's own. */
export function resourceName({ what, host }: Received): string {
  if (what === "sh_-s") return `base-runner-${host}`;
  return what.endsWith("--secrets") ? `base-secrets-${host}` : `${what}-${host}`;
}

/**
 * Where the engine can do all it does to a cloud, and nothing happens: the hosts' addresses in a network namespace of the
 * test's own, a real SSH server on each that keeps what it is sent and answers as the runner would, a double of Keystone
 * on the VIP, and a lab that only takes note.
 */
export class World {
  private readonly children: ChildProcess[] = [];
  /** The commands of the hosts' SSH servers, and their processes. */
  private readonly commands = new Map<string, string[]>();
  private readonly servers = new Map<string, ChildProcess>();
  private readonly folder: string;
  private holder = 0;

  private constructor(
    project: Pick<Project, "folder">,
    private readonly cloud: Cloud,
    private readonly hasRunner: boolean,
  ) {
    this.folder = path.join(project.folder, "world");
    fs.mkdirSync(this.folder);
    for (const each of ["received", "orders"]) fs.mkdirSync(this.at(each));
    this.online();
  }

  /** @param runner Hosts have the real runner, in a folder of each host's own: it brings files and secrets, and runs no script. */
  static async open(
    project: Pick<Project, "folder">,
    cloud: Cloud,
    { runner = false } = {},
  ): Promise<World> {
    const world = new World(project, cloud, runner);
    try {
      await world.make();
    } catch (error) {
      world.close();
      throw error;
    }
    return world;
  }

  /** Before a pulumi that is to be in it. */
  get enter(): readonly string[] {
    return ["nsenter", "--target", String(this.holder), "--net", "--mount", "--"];
  }

  /** Has a host do something else than well, once: `fail` a step, `stall` in it, `drop` its connection, or `harm` its nova-compute. */
  order(what: "fail" | "drop" | "stall" | "harm", step: string): void {
    fs.writeFileSync(this.at(`orders/${what}-${step}`), "");
  }

  /** Has one check fail, such as `mariadb-ctl1`, or none. */
  unhealthy(check = ""): void {
    fs.writeFileSync(this.at("unhealthy"), check);
  }

  /** The hosts that Pacemaker reports as online. */
  online(...hosts: readonly string[]): void {
    const nodes = this.cloud.hosts.map(
      ({ name }) => `<node name="${name}" online="${String(hosts.includes(name))}"/>`,
    );
    fs.writeFileSync(
      this.at("cluster"),
      `<pacemaker-result><nodes>${nodes.join("")}</nodes></pacemaker-result>`,
    );
  }

  /** All that the hosts were sent since it was asked last, in order of its beginning. */
  received(): Received[] {
    const folder = this.at("received");
    const found = fs.readdirSync(folder).flatMap((name) => {
      const text = fs.readFileSync(path.join(folder, name), "utf8");
      // The host is still writing it.
      if (!text.endsWith("\n")) return [];
      const [host, what, began, ended] = text.trim().split(" ");
      fs.rmSync(path.join(folder, name));
      return { host: host!, what: what!, began: BigInt(began!), ended: BigInt(ended!) };
    });
    // The steps of a bundle begin together.
    return found.sort((a, b) => Number(a.began - b.began || a.ended - b.ended));
  }

  /** What the lab was asked since it was asked last, sorted. */
  lab(): string[] {
    const file = this.at("lab");
    const text = fs.existsSync(file) ? fs.readFileSync(file, "utf8") : "";
    fs.rmSync(file, { force: true });
    return text.split("\n").filter(Boolean).sort();
  }

  /** A path on a host, where hosts have the real runner. */
  hostPath(host: string, file: string): string {
    return this.at(`root-${host}${file}`);
  }

  close(): void {
    for (const child of this.children) child.kill("SIGKILL");
  }

  private at(name: string): string {
    return path.join(this.folder, name);
  }

  private program(name: string, text: string): string {
    fs.writeFileSync(this.at(name), text, { mode: 0o755 });
    return this.at(name);
  }

  private async make(): Promise<void> {
    const { hosts, region, vips } = this.cloud;
    const lab = this.program(
      "lab-double",
      `#!/bin/sh
cat >/dev/null
name=$(printf %s "$LAB_SPEC" | jq -r '.name // .role // empty' 2>/dev/null)
echo "$* $name" >>${this.at("lab")}
echo unchanged
`,
    );
    // The real lab is out of reach, even if the engine looked for it in another folder.
    await this.process(
      ["unshare", "--net", "--mount", "--propagation", "private"],
      "sh",
      "-ec",
      `
mount -t tmpfs tmpfs /run
mkdir /run/sshd
[ ! -d /var/lib/openstack-ha ] || mount -t tmpfs tmpfs /var/lib/openstack-ha
mount --bind ${lab} ${path.join(REPOSITORY, "scripts/lab/lab")}
ip link set lo up
for address in ${[vips.internal, ...hosts.map(({ addresses }) => addresses.management)].join(" ")}; do
  ip address add $address/32 dev lo
done
echo ready
exec sleep infinity`,
    );
    this.holder = this.children[0]!.pid!;

    const keystone = path.join(__dirname, "keystone-double.ts");
    await this.process(
      this.enter,
      process.execPath,
      ...["--require", require.resolve("tsx/cjs"), keystone, vips.internal, "5000", region],
    );
    await Promise.all(hosts.map((host) => this.host(host)));
  }

  private async host({ name, addresses }: HostConfig): Promise<void> {
    const answer = this.program(
      `answer-${name}`,
      `#!/bin/bash
# The program looks whether the host is alive. Without a count of runners, it takes no step for lost.
[[ $SSH_ORIGINAL_COMMAND != *"/proc/1/comm"* ]] || exit 0
# A shell would drop the comment.
SSH_ORIGINAL_COMMAND=\${SSH_ORIGINAL_COMMAND%% #*}
began=$(date +%s%N)
document=$(cat)
if [[ $SSH_ORIGINAL_COMMAND == *--check && (${String(this.hasRunner)} == false || -s ${this.at("unhealthy")}) ]]; then
  exec jq --arg sick "$(cat ${this.at("unhealthy")} 2>/dev/null)" 'map(.step | {service, stage, host, facts: [],
    differences: [select("\\(.service)-\\(.host)" == $sick) | {kind: "health", what: .service, found: "it was ordered to be unhealthy"}]})' <<<"$document"
fi
[[ $SSH_ORIGINAL_COMMAND != "date +"* ]] || exec date +%s.%N
[[ $SSH_ORIGINAL_COMMAND != crm_mon* ]] || exec cat ${this.at("cluster")}
only=
[[ $SSH_ORIGINAL_COMMAND != *--only=* ]] || only=--\${SSH_ORIGINAL_COMMAND##* --}
steps=$(jq -r '[.] | flatten[].step // empty | "\\(.service)-\\(.stage)"' <<<"$document" 2>/dev/null)
[[ $steps && $SSH_ORIGINAL_COMMAND != *--check ]] || steps=\${SSH_ORIGINAL_COMMAND// /_}
order() { [[ -e ${this.at("orders")}/$1-$what-${name} ]] && rm ${this.at("orders")}/$1-$what-${name}; }
for what in $steps; do
  [[ -z $only || ,\${only#*=}, == *,$what,* ]] || continue
  echo "${name} $what $began $(date +%s%N)" >"$(mktemp ${this.at("received")}/XXXXXXXX)"
  if order drop; then kill -KILL $PPID; sleep 1; fi
  if order stall; then timeout 120 tail --pid=$PPID -f /dev/null; fi
  if order harm; then echo nova-compute-${name} >${this.at("unhealthy")}; fi
  if order fail; then
    echo "$what on ${name}: expected success, got the order to fail; run it again" >&2
    exit 1
  fi
done
[[ $steps != keystone-verify ]] || exec echo '${["unchanged", ...PROJECTS].join("\n")}'
${this.hasRunner ? this.runner(name) : "echo unchanged"}
`,
    );
    const key = (of: string): ReturnType<typeof sshKeyPair> =>
      sshKeyPair({ seed: SEED, stack: this.cloud.stack, name: of, version: 1 });
    this.commands.set(
      name,
      sshd(this.at(`sshd-${name}`), {
        listen: `${addresses.management}:22`,
        hostKey: key(`ssh-host-${name}`).privateKey,
        authorized: key("ssh-deployer").publicKey,
        options: `ForceCommand ${answer}`,
      }),
    );
    await this.start(name);
  }

  /** A host's port is open again. */
  async start(name: string): Promise<void> {
    this.servers.set(name, await this.process(this.enter, ...this.commands.get(name)!));
  }

  /** A host's port is closed. */
  stop(name: string): void {
    this.servers.get(name)?.kill("SIGKILL");
  }

  /** The end of a host's answer: the real runner, told of paths below the host's own folder. */
  private runner(host: string): string {
    const root = this.hostPath(host, "");
    const step = path.join(REPOSITORY, "scripts/lib/step.py");
    const own = `def own: with_entries(.key |= "${root}" + .) | map_values(del(.owner, .group, .validate));
      def at(key; change): if has(key) then .[key] |= change else . end;
      def here: at("files"; own) | at("directories"; own) | at("absent"; map("${root}" + .))
        | if .step.stage == "secrets" then . else del(.script) end;`;
    return `
set -o pipefail
mkdir -p ${root}
export OPENSTACK_HA_LIB=${path.join(REPOSITORY, "scripts/lib")} OPENSTACK_HA_ETC=${root}/etc/openstack-ha
export OPENSTACK_HA_LOG=${root}/log OPENSTACK_HA_RUN=${root}/run OPENSTACK_HA_STATE=${root}/state
case $SSH_ORIGINAL_COMMAND in
"sh -s texts") sed '1s#/run/openstack-ha#${root}/run#g' <<<"$document" | sh -s ;;
"sh -s")
  [[ $document != ". /run/"* ]] || document=$(<${root}/run/shared/\${document##*/})
  sed -E -e 's#^(install_file [0-9]+) /#\\1 ${root}/#' -e '/^want_packages jq/d' -e '/^[/].*disconnect.py/d' <<<"$document" | sh -s ;;
"for file in /etc/"*) sed 's# /etc/# ${root}/etc/#g' <<<"$SSH_ORIGINAL_COMMAND" | sh -s ;;
*--secrets) /usr/bin/python3 ${step} --secrets <<<"$document" ;;
*--check) jq '${own} map(here)' <<<"$document" | /usr/bin/python3 ${step} --check |
  jq -c 'map(select(.service == "keystone" and .stage == "verify").facts = ${JSON.stringify(PROJECTS)})' ;;
*) jq '${own} if type == "array" then map(here) else here end' <<<"$document" | /usr/bin/python3 ${step} $only ;;
esac`;
  }

  /** Starts a process that says when it is ready, and ends with the test's. */
  private async process(
    wrapper: readonly string[],
    ...command: readonly string[]
  ): Promise<ChildProcess> {
    const child = spawn("setpriv", ["--pdeathsig", "KILL", ...wrapper, ...command], {
      stdio: ["ignore", "pipe", "pipe"],
    });
    this.children.push(child);
    let said = "";
    await new Promise<void>((resolve, reject) => {
      const hear = (text: string): void => {
        said += text;
        if (/^ready$|Server listening/m.test(said)) resolve();
      };
      child.stdout.setEncoding("utf8").on("data", hear);
      child.stderr.setEncoding("utf8").on("data", hear);
      child.on("close", () => {
        reject(new Error(`${command.join(" ")}: ${said}`));
      });
    });
    return child;
  }
}
