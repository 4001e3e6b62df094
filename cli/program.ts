import { createRequire } from "node:module";
import { Argument, Command, Help, InvalidArgumentError, Option } from "commander";
import type { GROUPS } from "./outcome";
import type * as environment from "./project/environment";
import type * as inCode from "./project/in-code";
import type * as name from "./project/name";
import type * as open from "./project/open";
import type * as recovery from "./project/recovery";

/**
 * All commands, for `./cloud --help` and docs/commands.md. This file loads nothing heavy: what a command does is in a file of its
 * name, which is loaded when it runs.
 */

/** Commands that need no seed, or look for a lost one themselves. */
const WITHOUT_SEED = [
  "bake",
  "config",
  "env",
  "explain",
  "import",
  "init",
  "lab",
  "migrate",
  "preview",
  "run",
  "secret",
  "ssh",
];
/** Commands that change the stack's file or its state anyway, so they write a lost seed back. */
const WRITING = /^(up|destroy|update|restore|certificate renew|host (?!reboot|network))/;

/** What a file of a command exports. It may return an exit code. */
type Run = (
  stack: open.Stack,
  options: Readonly<Record<string, unknown>>,
  ...args: readonly unknown[]
) => unknown;

export const program = new Command("./cloud")
  .description("Deploy a highly available OpenStack cloud, and look after it.")
  .usage("COMMAND [-s STACK]")
  .helpCommand(false)
  .enablePositionalOptions()
  .exitOverride()
  .configureHelp({
    helpWidth: 110,
    subcommandTerm: (command) => new Help().subcommandTerm(command).replace(" [options]", ""),
  })
  .addHelpText(
    "after",
    "\n./cloud COMMAND --help describes a command. Exit code: 0 fine, 1 found a problem, 2 could not run.",
  );

/** A command whose file is the first word of its name. */
function command(usage: string, summary: string, parent = program): Command {
  const made = parent.command(usage).description(summary);
  const file = parent === program ? made.name() : parent.name();
  const verb = parent === program ? [] : [made.name()];
  return made
    .addOption(new Option("-s, --stack <name>", "the cloud").env("STACK").default("dev"))
    .action(async () => {
      const load = createRequire(__filename);
      const { stack: given, ...options } = made.opts<{ stack: string; compare?: boolean }>();
      const { enter } = load("./project/environment") as typeof environment;
      const { shortStack } = load("./project/name") as typeof name;
      // `init` names the project itself.
      const stack = file === "init" ? given : shortStack(given);
      if (file !== "init") process.env.STACK = given;
      // `run` has to work while the program is broken.
      if (!["init", "run"].includes(file))
        await (load("./project/in-code") as typeof inCode).readArguments(stack);
      // Most of `config` works without Pulumi.
      if (file !== "config" && !(await enter(stack, file))) return;
      const opened = new (load("./project/open") as typeof open).Stack(stack);
      if (!WITHOUT_SEED.includes(file) && !opened.file().options.seed) {
        const { recoverLostSeed } = load("./project/recovery") as typeof recovery;
        await recoverLostSeed(stack, WRITING.test([file, ...verb].join(" ")) && !options.compare);
      }
      const { run } = load(`./commands/${file}`) as { readonly run: Run };
      const args = [...verb, ...(made.processedArgs as unknown[])];
      process.exitCode = Number((await run(opened, options, ...args)) ?? 0);
    });
}

function wholeNumber(text: string): number {
  if (!/^\d+$/.test(text)) throw new InvalidArgumentError("Give a whole number, such as 300.");
  return Number(text);
}

function group(name: (typeof GROUPS)[number], summary: string): Command {
  return program.command(name).description(summary).helpCommand(false);
}

const YES = ["-y, --yes", "do not ask"] as const;
const JSON_ = ["--json", "print JSON"] as const;
const SKIP_POLICIES = ["--skip-policies", "do not check the plan against the policies"] as const;
const PLAN = "read the output of pulumi preview --json --show-sames; - is standard input";
const FLAGS = ["[flags...]", "after --: flags for pulumi"] as const;

program.commandsGroup("Deploy:");
command("up", "deploy the cloud, or apply what changed in its configuration")
  .argument(...FLAGS)
  .option(...YES)
  .option("--create-stack", "create the stack although its file has a seed already; --yes does not")
  .option(...SKIP_POLICIES)
  .option("--skip-precheck", "do not check existing servers first")
  .option("--skip-first-server", "do not test a new lab or host by booting two servers");
command("preview", "show what up would change, without connecting to a host")
  .argument(...FLAGS)
  .option("--diff", "with every changed line")
  .option(...SKIP_POLICIES)
  .option("--report", "as Markdown for a pull request: what restarts, moves or is removed")
  .option("--base <dir>", "report: compare with this checkout instead of the stack's state")
  .option("--plan <file>", `report: ${PLAN}`)
  .option("--limit <bytes>", "report: at most this many bytes (default: 60000)", wholeNumber)
  .option("--output <file>", "report: write it to this file");
command("destroy", "remove a lab or virtual machines with all data, or forget existing servers")
  .argument(...FLAGS)
  .option(...YES);

program.commandsGroup("Set up:");
command("init", "write a site's own project into this folder")
  .addOption(
    new Option("--backend <name>", "where the hosts come from; inventory is bare metal")
      .choices(["lab", "libvirt", "inventory"])
      .default("lab"),
  )
  .option("--keystone-only", "three controllers with Keystone, and no other service")
  .option("--one-host", "one host with all roles, without high availability")
  .addOption(
    new Option(
      "--discover [hosts...]",
      "describe these servers by their BMCs or by SSH, each as [USER@]HOST[:PORT]; it changes nothing on them",
    )
      .implies({ backend: "inventory" })
      .conflicts(["keystoneOnly", "oneHost"]),
  )
  .addOption(
    new Option(
      "--from-kolla <folder>",
      "take hosts, networks, storage and services from the folder with kolla-ansible's globals.yml",
    )
      .implies({ backend: "inventory" })
      .conflicts(["keystoneOnly", "oneHost"]),
  )
  .option(
    "--inventory <path>",
    "for --from-kolla: a file or folder, as for kolla-ansible -i; you can repeat it (default: the one in that folder)",
    (each: string, earlier: readonly string[] | undefined) => [...(earlier ?? []), each],
  )
  .option("--ssh-config <file>", "for --discover, instead of ~/.ssh/config")
  .option("--name <name>", "the project's name (default: that of the folder)")
  .option(
    "--secrets-provider <url>",
    "a key service for the stack's secrets (default: a passphrase)",
  );
command("env", 'print what plain pulumi needs, for: eval "$(./cloud env)"');
command("precheck", "check existing servers for what would stop a deployment")
  .option("--public-key", "print the key that the servers have to accept")
  .option(...JSON_);
const config = group("config", "read and change the stack's options");
command("check", "validate the options, and print them with all defaults", config).option(...JSON_);
command("get [option]", "print one option of the stack file, or all", config).option(...JSON_);
command(
  "set <option> [value]",
  "set an option; the value can come from standard input",
  config,
).option("--secret", "encrypt it");
command("unset <option>", "remove an option, so that its default applies", config);
const certificate = group("certificate", "certificates for the public address and the hosts");
for (const [usage, summary] of [
  ["request", "print a request for a certificate authority (PKCS #10)"],
  ["self-sign <file>", "write a self-signed certificate, for a lab"],
] as const)
  command(usage, summary, certificate).option(
    "--name <name>",
    "its name; may be repeated (default: tls.name, or the public VIP)",
    (name: string, names: readonly string[] | undefined) => [...(names ?? []), name],
  );
command("renew", "renew those that end soon, for review and the next up", certificate).option(
  "--force",
  "also those that are not due",
);
command("authority", "print the CA of the internal APIs", certificate).option(
  "--csr",
  "as a request, for your own CA to sign",
);
command("bake", "build the images of a lab's hosts; up does it too");

program.commandsGroup("Use:");
command("launch <name>", "boot a server (VM), and print how to log in")
  .option("--flavor <name>", "its size", "m1.small")
  .option("--image <name>", "its image. Default: debian-13 if the cloud builds it, or test")
  .option(
    "--user <name>",
    "the image's account for SSH. Default: its property image_original_user, or debian",
  )
  .option("--delete", "delete it instead");
command("dashboard", "print the dashboard's address and login");
command("credentials", "write the files that give access to the cloud, and list them");

const moving = group(
  "import",
  "bring servers in from disk files, Proxmox, vSphere or another OpenStack",
);
const repeated = (value: string, earlier: readonly string[] = []): string[] => [...earlier, value];
command("plan <source...>", "write a plan to review. It changes nothing", moving)
  .option("--output <file>", "the plan", "import.yaml")
  .option(
    "--project <name>",
    "where the servers go (default: admin). For openstack:CLOUD, a project to take; may be repeated (default: all)",
    repeated,
  )
  .option("--network <name>", "the network of all ports (default: the name in the source)")
  .option(
    "--ceph-host <user@host>",
    "for openstack:CLOUD, a host with its keys for Ceph. Disks are then copied while their servers run",
  )
  .option(
    "--stop-by-nova",
    "for openstack:CLOUD, let Nova stop the servers. It cuts the power of slow ones (default: you shut them down)",
  )
  .option("--ssh-config <file>", "for SSH to the source (default: ~/.ssh/config)")
  .option("--thumbprint <sha256>", "of vSphere's certificate, if this machine doesn't trust its CA")
  .addHelpText(
    "after",
    "\nA source is: the disk files of one server, Proxmox's VMID.conf, FILE.ova or FILE.ovf,\nopenstack:CLOUD of clouds.yaml, proxmox://USER@HOST[/VM] or vsphere://USER@HOST[/VM].",
  );
command(
  "run <plan> [server...]",
  "shut the servers down, copy them and boot them here, or go on with that",
  moving,
)
  .option("--check", "only check the plan against both sides")
  .option("--work <folder>", "for downloads and conversions (default: .cloud/STACK/import)")
  .option("--through-glance", "upload the disks as images, instead of writing to Ceph by SSH")
  .option(...YES);
command(
  "export <plan> <folder> [server...]",
  "shut the servers down, and save their disks with a plan for run",
  moving,
).option(...YES);

program.commandsGroup("Look:");
command("status", "show what needs attention, and check every service on every host")
  .option("--all", "in a large cloud too, show every host and every line")
  .option("--wait <seconds>", "wait until all are healthy", wholeNumber, 0)
  .option(...JSON_);
command("capacity", "show what is free, and whether all servers fit after the loss of a host")
  .option(
    "--why <server>",
    'explain "No valid host": why each host refuses this server, by name or id',
  )
  .addOption(new Option("--all", "name every server that would stay down").conflicts("why"))
  .option(...JSON_);
command("drift [name...]", "find what changed on the hosts and in the API since the last up")
  .option("--repair", "run the drifted steps again, or only those named")
  .option("--no-cloud", "leave out the API")
  .option(...YES)
  .option(...JSON_);
command(
  "explain <name>",
  "what a service, host, failure domain, step or resource is, and what depends on it",
).option("--plan <file>", PLAN);
command("logs [host] [service]", "print the log of a service that status lists, or of one request")
  .option("-f, --follow", "follow the log")
  .addOption(
    new Option("--request <id>", "its lines from all services and hosts").conflicts("follow"),
  );
command("monitoring", "print the address and login of the overview with graphs and alerts").option(
  "--export <folder>",
  "write files for your own Prometheus and Grafana instead",
);
command("usage", "sum up the processor, memory, volume and address hours of each project")
  .option(
    "--from <date>",
    "the first day in UTC, or a time (default: the first day of the last day's month)",
  )
  .option("--to <date>", "the last day, which counts whole, or a time (default: now)")
  .addOption(new Option("--csv", "print CSV").conflicts("json"))
  .option(...JSON_);
command(
  "audit [resource]",
  "list who has changed what through the APIs, or one thing by its name or id",
)
  .option("--user <name>", "only this user's changes")
  .option("--project <name>", "only those made in this project")
  .option("--from <date>", "the first day in UTC, or a time")
  .option("--to <date>", "the last day, which counts whole, or a time")
  .option("--limit <number>", "at most so many, the newest", wholeNumber, 200)
  .addOption(new Option("--csv", "print CSV").conflicts("json"))
  .option(...JSON_);
command("support", "write an archive of versions, status and logs, without secrets")
  .option("--output <file>", "(default: support-STACK-DATE.tar.gz)")
  .option("--hours <number>", "how far back the journals go", wholeNumber, 24);
command("ssh <host> [command...]", "log in to a host, or run a command there").passThroughOptions();

program.commandsGroup("Operate:");
command("update", "record the hosts' package updates in the stack, for review and the next up")
  .option("--list", "show pending updates and open advisories, and write nothing")
  .addOption(new Option("--json", "print that list as JSON").implies({ list: true }))
  .option("--lock", "only the lock file of OpenStack's Python packages. It asks no host")
  .option("--to <time>", "the state of Debian's archive, such as 2026-12-01 (default: now)");
command("balance", "show which live migrations would even out the compute hosts")
  .addOption(new Option("--apply", "make them, one at a time").conflicts("json"))
  .option(...YES)
  .option(...JSON_);
const FROM = [
  "--from <repository>",
  "how this machine reaches it (default: backup.repository)",
] as const;
command("migrate", "bring a stack file and a state from before version 0.5.0 to today's form")
  .option("--check", "only show what would change, and exit with 1 if anything would")
  .option(...YES);
command("backup", "back up the control plane and the stack's state now")
  .addOption(
    new Option("--check", "restore the newest backup into a throw-away server instead").conflicts([
      "list",
      "password",
      "publicKey",
    ]),
  )
  .addOption(new Option("--list", "list the backups").conflicts(["password", "publicKey"]))
  .addOption(new Option(...FROM).implies({ list: true }))
  .addOption(
    new Option("--password", "print the password that encrypts them").conflicts("publicKey"),
  )
  .option("--public-key", "print the key that an SFTP server has to accept");
command("restore [backup]", "reinstall all controllers from a backup, by default the newest")
  .option("--state", "restore only the stack's state, into an empty one")
  .addOption(
    new Option("--compare", "only list what differs from the databases").conflicts("state"),
  )
  .addOption(
    new Option(
      "--repair",
      "only correct the records that --compare finds, after a question, and open the cloud",
    ).conflicts(["compare", "state"]),
  )
  .addOption(
    new Option(
      "--open",
      "only open the cloud to users, although records are not repaired",
    ).conflicts(["compare", "repair", "state"]),
  )
  .option(...FROM)
  .option(...YES);
const serverBackup = group("server-backup", "backups of servers (VMs) and volumes");
const PROJECT = ["--project <name>", "only those of this project"] as const;
command(
  "status",
  "list each server's policy, its last backup, and why it has none",
  serverBackup,
).option(...JSON_);
command(
  "now [name...]",
  "back up these servers or volumes, or all that have a policy",
  serverBackup,
);
command("list [name...]", "list what the repository has, or the backups of these", serverBackup)
  .option(...PROJECT)
  .option(...JSON_);
command("restore [name...]", "bring back deleted servers, volumes or single disks", serverBackup)
  .option("--project <name>", "where the names are. Without names, all of this project")
  .option(
    "--at <time>",
    "the last backup up to this day or time in UTC, or a backup's id (default: the newest)",
  )
  .addOption(new Option("--beside", "make copies, with other addresses").conflicts("inPlace"))
  .option("--in-place", "overwrite the disks of those that exist")
  .addOption(
    new Option("--abandon", "undo an unfinished restore in place").conflicts(["beside", "inPlace"]),
  )
  .option(...YES);
command("check", "restore a sample and compare it, then remove old backups", serverBackup);
command("password", "print the password that encrypts them", serverBackup);
command(
  "failover [name...]",
  "at the second site: take over these servers, or all that it has copies of",
)
  .option("--test", "only boot clones of the copies, in projects without a way outside")
  .addOption(new Option("--list", "only list the servers and their copies").conflicts("test"))
  .addOption(
    new Option(
      "--force",
      "although the other site answers, don't ask it for a last copy",
    ).conflicts(["list", "test"]),
  )
  .option("--output <file>", "the test's result, in Markdown (default: failover-STACK-DATE.md)")
  .option(...YES);
command(
  "undelete [name...]",
  "bring back deleted volumes or servers' disks. Without a name, list them",
)
  .option(...PROJECT)
  .option(...JSON_);
const secret = group("secret", "replace or recover passwords and keys");
command("rotate", "move the cloud to a new seed, or go on with that", secret)
  .requiredOption("--all", "all that come from the seed; for a single one, raise secretVersions")
  .option(...YES);
command("recover", "write the deployed cloud's seed from the state into the stack file", secret);
const host = group("host", "install, drain, reboot, replace or retire a host");
const SERVE = [
  "--serve <address:port>",
  "where BMCs reach this machine, for the installer's medium (default: by its routes, any port)",
] as const;
const ERASE_DATA = [
  "--erase-data",
  "also erase system disks that hold data, except Ceph's",
] as const;
command("install [name...]", "install Debian on empty servers through their BMCs", host)
  .option("--all", "every host that has no system yet")
  .option("--iso <file>", "only write the installer's medium, to mount it by hand")
  .option(...ERASE_DATA)
  .option(...SERVE)
  .option(...YES);
command("inspect [name...]", "boot the installer, and add the ports and disks that it finds", host)
  .option("--all", "every host whose ports or disks the stack file lacks")
  .option(...SERVE)
  .option(...YES);
command(
  "trust [name...]",
  "pin the certificates of Redfish BMCs: those that have none, or the renewed ones of these hosts",
  host,
).option(...YES);
command("network <name>", "show the host's network files, as they follow from the stack file", host)
  .option("--apply", "reboot the host with them. It goes back if SSH doesn't return")
  .option("--from <address>", "the address that the host has now, if it is another")
  .option(...YES);
command(
  "drain <name>",
  "move its servers away at the next up. A host with only the roles compute and storage also gives up its data, and stops",
  host,
);
command("activate <name>", "put it back in service at the next up", host);
command("reboot <name...>", "reboot hosts one at a time; running servers move away first", host);
command(
  "replace <name>",
  "reinstall a lost host, which joins at the next up and keeps its OSDs",
  host,
)
  .option(...ERASE_DATA)
  .option(...SERVE)
  .option(...YES);
command(
  "replace-disk <name> [old] [new]",
  "give Ceph a new disk at the next up; name the paths if they differ",
  host,
);
command("retire <name> [role...]", "take these roles from it at the next up, by default all", host);
command("wipe <name>", "erase the disks of a retired host, and switch it off", host)
  .option(
    "--done",
    "only note that its former disks are erased or destroyed, also after it has left",
  )
  .option(...SERVE)
  .option(...YES);
const lab = group("lab", "the hosts of a lab");
command("power", "cut a host's power, or restore it. Fencing may restore it too", lab)
  .addArgument(new Argument("<state>").choices(["on", "off"]))
  .argument("<host>");
command("room", "cut the power of a failure domain with its BMCs, or restore it", lab)
  .addArgument(new Argument("<state>").choices(["on", "off"]))
  .argument("<domain>");
command("link", "cut a failure domain off from another, or from everything. `on` mends it", lab)
  .addArgument(new Argument("<state>").choices(["on", "off"]))
  .argument("[domains...]");
command("resume", "start all hosts after this machine was restarted", lab);
command("prune", "remove the old images that no lab on this machine uses", lab);

program.commandsGroup("Test:");
command("first-server", "boot two servers, pass a volume between them, and remove them");
command(
  "drill [part...]",
  "before production: migrate, fence each controller, restore a backup, send an alert",
)
  .option("--with-tenants", "although the cloud has servers (VMs) of its users; --yes does not")
  .option("--output <file>", "the result, in Markdown (default: drill-STACK-DATE.md)")
  .option(...YES);
command(
  "verify [regex]",
  "run OpenStack's own tests, Tempest, against the cloud: the smoke tests, or those that match",
)
  .option("--full", "all tests except those that Tempest marks as slow (takes hours)")
  .option("--list", "only name the tests")
  .option("--cleanup", "remove what an interrupted run left in the cloud");

program.commandsGroup("Other programs:");
command(
  "run <command...>",
  "run a command with Pulumi on PATH and its state and passphrase set",
).passThroughOptions();
program
  .command("pulumi [arguments...]")
  .description("run pulumi with the same state and passphrase")
  .helpOption(false)
  .allowUnknownOption()
  .passThroughOptions()
  .action(async (args: string[]) => {
    await program.parseAsync(["run", "pulumi", ...args], { from: "user" });
  });
