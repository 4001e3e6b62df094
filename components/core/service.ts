import type { Cloud, HostConfig, Role } from "../config";
import type { Check, FileSpec, Stage, StepContent } from "./document";
import type { Host } from "./host";
import type { Operations, Upgrade } from "./operations";
import type { IniSections } from "../util/render";
import type { Tempest } from "./tempest";

/** How HAProxy offers a service behind the virtual IPs. */
export interface Frontend {
  readonly name: string;
  readonly port: number;
  /** The unit that answers. The watchdog restarts it if it hangs. */
  readonly unit?: string | undefined;
  readonly vips: readonly ("internal" | "public")[];
  /** Instead of a port at the VIPs, it gets these paths of another frontend. */
  readonly behind?: {
    readonly frontend: string;
    readonly paths: (cloud: Cloud) => readonly string[];
  };
  readonly mode: "http" | "tcp";
  /** HTTP path that answers 200 when the server can do its work. */
  readonly check: string;
  /** Port of the check, if it isn't the service's own. */
  readonly checkPort?: number;
  /** One server takes all connections, the others are backups: for what must have one writer. */
  readonly singleWriter?: boolean;
  /** Checked every 10 s instead of every 2 s: an answer costs a process, or a page drawn for people. */
  readonly costlyCheck?: boolean;
  /** The check's Host header, if the server answers to no other name. */
  readonly checkHost?: "vip";
  /** Port of the public VIP with TLS, if it isn't the same one. Plain HTTP is redirected there. */
  readonly tlsPort?: number;
  /** Requests that last: image data, consoles. */
  readonly patient?: boolean;
  /** Requests that a server works on at once. The others wait in HAProxy, or are refused (components/ha/haproxy/overload.ts). */
  readonly slots?: (cloud: Cloud) => number;
  /** Paths of requests that take long and so need no slot, as a regular expression. */
  readonly transfers?: string;
  /** It works hard for clients without an account. Requests that don't fit HAProxy's buffer (15 kB) are refused. */
  readonly anonymous?: true;
  /** For a server without a login of its own: HAProxy asks for the user admin, with this secret. */
  readonly password?: string;
  /** Where users post passwords (components/ha/haproxy/logins.ts). */
  readonly login?: {
    /** A regular expression. */
    readonly path: string;
    /** The status of a wrong password. */
    readonly refused: number;
    /** HAProxy's samples that can name the user. */
    readonly user?: readonly string[];
    /** The sample with the password, if the body differs each time. */
    readonly password?: string;
  };
  /** It takes S3's signatures and Swift's temporary URLs. HAProxy refuses what they don't cover. */
  readonly signedUrls?: true;
  /** What Keystone's catalogue says of it. */
  readonly endpoint?: Endpoint;
  /** For clients that look for another type at the same port. */
  readonly secondEndpoint?: Endpoint;
}

/** An entry of Keystone's catalogue. */
interface Endpoint {
  /** The type that clients look for. */
  readonly type: string;
  readonly description: string;
  /** Appended to the VIP's address. */
  readonly path?: string;
  /** The last release that has it. */
  readonly until?: string;
}

/** What keeps strangers out of a port, with `security.tls`. */
export type Protection =
  /** The daemon listens on loopback. The host's TLS proxy offers it to controllers, or to all if it has a `login`. */
  | { readonly by: "proxy"; readonly login?: string }
  /** The daemon encrypts, and knows its clients. */
  | { readonly by: "daemon"; readonly how: string }
  /** It stays in clear text. */
  | { readonly by: "firewall"; readonly why: string };

export const PROXIED: Protection = { by: "proxy" };
export const encrypted = (how: string): Protection => ({ by: "daemon", how });
export const inClear = (why: string): Protection => ({ by: "firewall", why });
export const CONTROLLERS_ONLY = encrypted("TLS, a controller's certificate");

export interface Port {
  readonly port: number;
  readonly protocol: "tcp" | "udp";
  readonly purpose: string;
  readonly protection: Protection;
  /** The roles among its peers that need it. Default: controllers. */
  readonly from?: readonly Role[] | "all";
  /** Where it is in a cloud without TLS, if not at the same port. */
  readonly clearPort?: number;
  /** The end of a range of ports. */
  readonly last?: number;
  /** Who may send to it: other hosts, only their tunnel endpoints, or also `firewall.operators`. Default hosts. */
  readonly peers?: "hosts" | "tunnel" | "operators";
  /** The daemon also listens on the public VIP, for everybody. HAProxy has no part in that. */
  readonly public?: true;
  /** Its daemon would accept any host's certificate. So its service redirects the port to the TLS proxy, which requires a controller's. */
  readonly gate?: true;
  /** False if no daemon of the host listens there. */
  readonly listens?: false;
  /** It is open on this interface alone, to everybody there. They reach nothing else, and may only answer from these TCP ports. */
  readonly only?: { readonly interface: string; readonly answers: readonly number[] };
}

export const tcp = (port: number, purpose: string, protection: Protection): Port => ({
  port,
  protection,
  protocol: "tcp",
  purpose,
});
export const udp = (port: number, purpose: string, protection: Protection): Port => ({
  port,
  protection,
  protocol: "udp",
  purpose,
});

/** A port of a cluster in which the witness votes. */
export const ofVoters = (port: Port): Port => ({
  ...port,
  from: port.from === "all" ? "all" : [...(port.from ?? ["controller"]), "witness"],
});

/** What a changed file restarts or reloads, and who notices. Reports, `explain` and docs/order.md show it. */
export interface Impact {
  /** The step that does it. Default start. */
  readonly stage?: "configure" | "bootstrap" | "verify";
  /** Paths of the files, whichever service writes them; a last `*` stands for any rest. */
  readonly files: readonly string[];
  /** Beginning of lines whose change restarts nothing. */
  readonly exceptLines?: string;
  readonly how: "reloads" | "restarts";
  /** Units, in the words of an operator. */
  readonly what: string;
  /** One host at a time, the next one when the one before is healthy; otherwise all at once. */
  readonly turns: boolean;
  readonly notice: string;
  /** Whether an API request, or the work it started, can fail meanwhile, so that its client has to repeat it. */
  readonly apiCallsMayFail: boolean;
  /** Whether running servers (VMs) lose packets, or wait for their volumes. */
  readonly serversPause?: true;
}

/** A daemon that is restarted if it hangs (components/hosts/watchdog). */
export interface Watched {
  /** So long without an answer, or without CPU time, with `timeouts.short`. Servers get longer. */
  readonly seconds: number;
  /** One that uses CPU time gets at least so long. */
  readonly busy_seconds?: number;
  readonly url?: string;
  /** Checks a daemon without a URL. It only has to end in time: its exit code doesn't count. */
  readonly command?: readonly string[];
  /** Makes an idle daemon use CPU time. Unlike with `command`, a busy one never has to answer. */
  readonly wake?: readonly string[];
  /** Without what this command asks, the daemon is of no use, and other hosts should do its work. */
  readonly needs?: (cloud: Cloud) => readonly string[];
  /** The daemon is killed at once if this command succeeds. */
  readonly kill_if?: readonly string[];
  /** The same daemon on other hosts. If none of them answers either, it isn't restarted. */
  readonly peers?: readonly string[];
  /** Where its process id is, if it has no unit, or one with other processes. */
  readonly pid_file?: string;
}

/** A host as a service's steps are made for it. */
export interface Target {
  readonly cloud: Cloud;
  readonly host: Host;
  /** All hosts that run the service. */
  readonly peers: readonly Host[];
  /** All hosts of the cloud. */
  readonly hosts: readonly Host[];
  /** All services of the cloud. */
  readonly services: readonly Service[];
}

/** A file whose content may be the sections of an INI file: the operator's options (`config`) are merged into those. */
export type ServiceFile = Omit<FileSpec, "content"> & {
  readonly content: string | IniSections;
  /** Where oslo.config finds the options that the file may have. */
  readonly options?: OsloOptions | undefined;
};

export interface OsloOptions {
  readonly namespaces: readonly string[];
  /** Sections with options that the service doesn't list, because a plugin reads them. Often that is an `accountSection`. */
  readonly unlisted?: readonly string[];
  /** More of them, whose names the stack chooses. */
  readonly named?: (cloud: Cloud) => readonly string[];
}
export type ServiceFiles = Readonly<Record<string, ServiceFile>>;

/** Users' requests that a service has begun and not ended (components/openstack/unfinished). */
export interface Unfinished {
  /** SQL for the kind, id and state of what has not changed since `@before`. */
  readonly list: string;
  /** SQL that ends with an error what no daemon has worked on since `@before`. It deletes nothing, and prints what it finds. */
  readonly end: string;
  /** A script that gets those lines and runs as the service, if SQL can't do the work. */
  readonly program?: string;
  /** Further work that has a program of its own, by name. */
  readonly more?: Readonly<Record<string, Required<Pick<Unfinished, "end" | "program">>>>;
}

/** What a service needs in the cloud's own Ceph. Its user has the service's name, and the key `ceph-NAME`. */
export interface InCeph {
  readonly application: "cephfs" | "rbd" | "rgw";
  readonly pools: readonly string[];
  readonly capabilities: Readonly<Record<string, string>>;
}

/** A private image in Glance, of Debian's packages. Its servers get their settings from cloud-init. */
export interface ServiceImage {
  readonly tag: string;
  /** Another number builds it again, from the packages of that day. */
  readonly version: number;
  readonly packages: readonly string[];
  /** By path: a text, a symbolic link, or null for a file of a package that has to go. */
  readonly files: Readonly<Record<string, string | { readonly link: string } | null>>;
}

export type StepName = `${string}.${Stage}`;

/** One stage of a service: a step on each of its hosts. */
export interface StagePlan {
  readonly content: (
    target: Target,
  ) => Omit<StepContent, "files"> & { readonly files?: ServiceFiles };
  /** Only these of the service's hosts have it. Default all. */
  readonly on?: (cloud: Cloud, host: Host) => boolean;
  /** Steps that it waits for on the same host, besides the stage before it. */
  readonly after?: readonly StepName[];
  /** Steps that it waits for on all hosts. */
  readonly afterAll?: readonly StepName[];
  /** It waits until its host has started all services but those of the layer `operations`. */
  readonly afterCloud?: true;
  /** It waits until the release's environment is on its host. */
  readonly afterCopy?: true;
  /** It waits until the service's `image` is in Glance. */
  readonly afterImage?: true;
  /** Other services' steps that write files it reads: it runs again when they change. */
  readonly reads?: readonly StepName[];
  /** Hosts whose step waits for this step on the others. */
  readonly last?: (host: Host) => boolean;
}

/**
 * One service: what is special about it. Its steps and their order, HAProxy's frontends, Keystone's catalogue, the secrets on its hosts,
 * firewall, images, health table, reports, policies and the tables in docs/ follow from this.
 */
export interface Service {
  readonly name: string;
  readonly layer: "hosts" | "ha" | "shared" | "openstack" | "operations" | "site";
  /** The extension that has it. */
  readonly module?: string;
  /** It runs on hosts with any of these roles. */
  readonly roles: readonly Role[];
  /** But not on those that also have one of these. */
  readonly exceptRoles?: readonly Role[];
  /** A drained host doesn't run it. */
  readonly stoppedByDrain?: boolean;
  /** Only in a cloud with compute hosts. Controllers alone are an identity service, and a valid cloud. */
  readonly needsCompute?: boolean;
  /** Few clouds have it, so the images of a lab lack its packages. */
  readonly rare?: true;
  /** Only in a cloud with these options. */
  readonly when?: (cloud: Cloud) => boolean;
  readonly mode: "active/active" | "active/passive" | "per host";
  /** Of one that is per host: each step is a resource of its own, because it must not wait for the host's other steps. */
  readonly unbundled?: true;
  /** What starts, watches and restarts it, if it runs. */
  readonly manager?: "systemd" | "Pacemaker";
  /** Why this mode and this manager. */
  readonly why: string;
  /** What the cluster does when it, or its host, dies. */
  readonly whenItDies: string;
  /** What its check looks at. */
  readonly health: string;
  /**
   * MiB that it needs on a host at rest, with a margin for peaks. The sum for each role was measured in a lab. The shares, and the
   * figures of optional services, are estimates.
   */
  readonly memoryMiB: number;
  /** What servers (VMs) on its host have to leave to it under load. Default: `memoryMiB`, and no processor. */
  readonly reserve?: (
    cloud: Cloud,
    host: HostConfig,
  ) => { readonly memoryMiB: number; readonly cpus: number };
  /** What `./cloud verify` has to know of it. */
  readonly tempest?: Tempest | undefined;
  readonly unfinished?: Unfinished;
  readonly operations?: Operations | undefined;
  /** Every service that runs the release's code has one, even if it is empty. */
  readonly upgrade?: Upgrade;
  /** It runs OpenStack's code from Debian's packages, whatever the cloud's release. So it takes no part in an upgrade. */
  readonly fromDebian?: true;
  readonly inCeph?: InCeph;
  readonly image?: (cloud: Cloud) => ServiceImage;
  /** Why its account in Keystone has the role admin. Default: it has only the role service. */
  readonly needsAdmin?: string | undefined;
  /** Pacemaker runs the unit of its name on one controller. */
  readonly single?: true | ((cloud: Cloud) => boolean);
  /** Lines of Python for the dashboard's settings. */
  readonly dashboard?: readonly string[];
  /** Lines for the dashboard's Apache, outside of its virtual host. */
  readonly dashboardApache?: (staticFolder: string, cloud: Cloud) => readonly string[];
  readonly packages: readonly string[];
  /** Units that Debian enables when it installs the packages; here they start once they are configured. */
  readonly units?: readonly string[];
  /** Units that no package brings. Like `units`, they stop when the service is removed. */
  readonly ownUnits?: readonly string[];
  /** Units that are never enabled: Pacemaker starts them, or nothing does. */
  readonly disabled?: readonly string[];
  /** Units that nothing may start, not even as another unit's dependency. */
  readonly masked?: readonly string[];
  readonly ports: readonly Port[];
  readonly frontends?: readonly Frontend[];
  /** What adds its pages to the dashboard: a package, and one of its files in Horizon's folder `enabled`. */
  readonly panels?: { readonly package: string; readonly file: string } | undefined;
  /** Daemons that the watchdog looks after, besides `units`, by name. */
  readonly watched?: Readonly<Record<string, Watched>>;
  /** Its changes that interrupt something. */
  readonly impacts: readonly Impact[];
  readonly check: Check;
  /**
   * Services that must work before it starts: on its own host if each host has its own, otherwise on all. APIs call each other only
   * when they serve requests, so an API waits only until those listed here are in Keystone's catalogue.
   */
  readonly needs?: readonly string[];
  /** Packages that depend on the cloud's options or other services. A lab's image is for any options. */
  readonly extraPackages?: (target: Installed) => readonly string[];
  /** Its stages after `install`, in the order in which they run. */
  readonly stages: Partial<Readonly<Record<Stage, StagePlan>>>;
  /** A program for each of its hosts, when Pacemaker has fenced a controller. It gets that one's name, and must not harm one that runs. */
  readonly afterFencing?: string | undefined;
  /** What it needs when one of its hosts gives up the role. Its units stop there and its files go in any case. */
  readonly departure?: {
    /** Scripts for each controller that stays, before that host stops anything. */
    readonly takeOver?: Pick<StepContent, "params"> & { readonly scripts: readonly string[] };
    /** A script for that host, after the units have stopped. It deletes what would let the host join again with old data. */
    readonly there?: string;
    /** A script for a controller that stays. The parameters `host` and `address` name the host that has left. */
    readonly forget?: string;
    /** Its units stop before all others, in this order. */
    readonly first?: readonly string[];
  };
  /** Its step after it was removed, which also waits for what is left of `needs`. Default: its units stop. */
  readonly removal?: {
    readonly content: (cloud: Cloud, host: Pick<Host, "name">) => StepContent;
    readonly afterAll: readonly StepName[];
    /** Who notices it, for the report. */
    readonly notice: string;
  };
}

type Installed = Pick<Target, "services"> & Partial<Pick<Target, "cloud">>;

/** Content of an install step; the lab bakes its images with the same. */
export function installContent(
  { disabled = [], extraPackages, layer, masked = [], ownUnits, packages, units = [] }: Service,
  target: Installed,
): StepContent {
  const all = [...packages, ...(extraPackages?.(target) ?? [])];
  return {
    params: {
      disabled,
      masked,
      packages: [...new Set(all)],
      units,
      // From the state, `up` then knows all units of an extension that was deleted.
      ...(layer === "site" && ownUnits && { own_units: ownUnits }),
    },
    script: "lib/install-packages.sh",
  };
}

/** Whether clients find it in Keystone's catalogue. */
export function isApi({ frontends = [] }: Service): boolean {
  return frontends.some(({ endpoint }) => endpoint);
}

/** Part of the URN of each of its steps. */
export function componentType({ layer, name }: Pick<Service, "layer" | "name">): string {
  return `openstack-ha:${layer}:${name.charAt(0).toUpperCase()}${name.slice(1)}`;
}
