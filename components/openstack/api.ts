import { type Cloud, otherControllers } from "../config";
import { type Check, type StepContent, withParams } from "../core/document";
import type { Upgrade } from "../core/operations";
import { localUrl, peerUrl, vipUrl } from "../core/url";
import type { Host } from "../core/host";
import { dropInPath, type IniSections, merged, unitPath } from "../util/render";
import {
  type Frontend,
  type Impact,
  type OsloOptions,
  type Protection,
  PROXIED,
  type Service,
  type ServiceFiles,
  type StagePlan,
  tcp,
} from "../core/service";
import { commandFiles } from "../release/environment";
import { formerFiles, patchLines, patchVariable } from "../release/patches";
import { others } from "../secrets/versions";
import { identityFile } from "../security/identities";
import { listenAddress } from "../core/ports";
import { sandbox, trusting } from "../security/sandbox";
import {
  daemonCommand,
  daemonUnit,
  dropIn,
  environmentLine,
  PERSISTENT,
  policyPath,
  type Uwsgi,
  uwsgiDropIn,
  uwsgiIni,
} from "./oslo";

/** An API as HAProxy offers it. */
interface Api extends Partial<Frontend> {
  readonly port: number;
  readonly purpose: string;
  /** Default: only controllers reach it. */
  readonly protection?: Protection;
  /**
   * How uWSGI runs it in Debian's unit, by default with `workers.apiProcesses` and `workers.apiThreads`. Leave it out for an API that
   * is one of the `daemons`.
   */
  readonly uwsgi?: Partial<Omit<Uwsgi, "preload">> &
    Pick<Uwsgi, "program" | "unit"> & {
      readonly minProcesses?: (cloud: Cloud) => number;
      readonly preload?: readonly string[] | ((cloud: Cloud) => readonly string[]);
    };
}

export interface ApiServiceArgs {
  /** Also its account, its database, its folder in /etc and /var/log, and the beginning of its secrets' names. */
  readonly name: string;
  readonly why: string;
  readonly whenItDies: string;
  readonly health: string;
  readonly memoryMiB: number;
  readonly tempest?: Service["tempest"];
  readonly operations?: Service["operations"];
  readonly afterFencing?: string;
  readonly packages: readonly string[];
  readonly disabled?: readonly string[];
  readonly needs?: Service["needs"];
  /** Steps of the same host. */
  readonly startsAfter?: StagePlan["after"];
  readonly panels?: Service["panels"];
  /** The first one is the service's main API. */
  readonly apis: readonly Api[];
  /** Debian's units that run the program of their name with the service's configuration. */
  readonly daemons?: readonly string[];
  /** By daemon: its program and first arguments, if they aren't just its name. */
  readonly programs?: Readonly<Record<string, string>>;
  /** Daemons that Debian ships without a unit. */
  readonly daemonsWithoutUnit?: readonly string[];
  /** Those of its daemons that need sudo, and so have no sandbox. */
  readonly privileged?: readonly string[];
  /** Folders that it writes to, besides its own. */
  readonly writes?: (cloud: Cloud) => readonly string[];
  /** It shows the controller's certificate to a server. It reads that for each connection. */
  readonly hasCertificate?: true;
  readonly needsAdmin?: string;
  /** Further lines for its units. */
  readonly unitOptions?: readonly string[];
  /** Variables for its units. */
  readonly environment?: (cloud: Cloud) => Readonly<Record<string, string>>;
  /** What a changed configuration restarts, and who notices. Leave it out if there are only APIs, which reload. */
  readonly restarts?: Pick<Impact, "what" | "notice" | "apiCallsMayFail">;
  /** Its main configuration file. Default /etc/NAME/NAME.conf. */
  readonly file?: string;
  readonly conf: (cloud: Cloud, host: Pick<Host, "addresses" | "name">) => IniSections;
  /** For the options that an operator adds to its files. */
  readonly options: OsloOptions;
  /** More configuration files that its programs are started with. */
  readonly moreConf?: Readonly<Record<string, (cloud: Cloud) => IniSections>>;
  /** Other files that its programs read. */
  readonly files?: (cloud: Cloud) => ServiceFiles;
  /** Their paths, as in `Impact`. */
  readonly paths?: readonly string[];
  /** Those of its `daemons` that have no work in this cloud. */
  readonly idle?: (cloud: Cloud) => readonly string[];
  readonly directories?: StepContent["directories"];
  /** Commands that create or upgrade its database's schema. */
  readonly schema?: readonly string[];
  /** Default: NAME-status checks, and `schema` expands. */
  readonly upgrade?: Upgrade;
  /** As in `Service`. It then needs no NAME-status. */
  readonly fromDebian?: boolean;
  /** Its commands for operators, besides NAME-status. Default NAME-manage. */
  readonly commands?: readonly string[];
  /** Parameters of scripts of its own: NAME/bootstrap.sh instead of `schema`, NAME/verify.sh and NAME/start.sh. */
  readonly bootstrap?: (cloud: Cloud) => StepContent["params"];
  readonly check?: (...on: Parameters<Check>) => StepContent["params"];
  readonly start?: (cloud: Cloud, host: Host) => Pick<StepContent, "params" | "secrets">;
  /** A last step on each controller, for what it creates through the APIs. */
  readonly finish?: {
    /** Services that have to run on all hosts first, besides itself. */
    readonly needs?: readonly string[];
    readonly content: (
      cloud: Cloud,
    ) => Pick<StepContent, "files" | "params" | "script" | "secrets">;
  };
}

/** A service with APIs on every controller, behind HAProxy, and a schema of its own in the database. */
export function apiService(args: ApiServiceArgs): Service {
  const { name, apis, daemons = [], daemonsWithoutUnit = [], moreConf = {}, restarts } = args;
  const { finish } = args;
  const title = name.charAt(0).toUpperCase() + name.slice(1);
  const conf = args.file ?? `/etc/${name}/${name}.conf`;
  const programs = apis.flatMap(({ port, uwsgi }) =>
    uwsgi ? [{ ...uwsgi, port, ini: `/etc/${name}/${uwsgi.unit}-uwsgi.ini` }] : [],
  );
  const ownUnits = [...programs.map(({ unit }) => unit), ...daemons];
  const units = [...ownUnits, ...daemonsWithoutUnit].map((unit) => `${unit}.service`).sort();
  const command = (cloud: Cloud, daemon: string): string =>
    daemonCommand(cloud, name, daemon, [conf, ...Object.keys(moreConf)], args.programs?.[daemon]);

  // Without its type, an API refuses all application credentials that have access rules.
  const accessRules = { keystone_authtoken: { service_type: apis[0]!.endpoint!.type } };

  const environment = (cloud: Cloud, unit: string): string[] => [
    ...trusting(cloud),
    ...(args.privileged?.includes(unit)
      ? []
      : sandbox(cloud, name, ...(args.writes?.(cloud) ?? []))),
    ...Object.entries(args.environment?.(cloud) ?? {}).map(
      (pair) => `Environment=${pair.join("=")}`,
    ),
    ...(args.unitOptions ?? []),
    ...patchLines(cloud, unit, "apis"),
  ];

  const files = (cloud: Cloud, host: Host): ServiceFiles => ({
    ...args.files?.(cloud),
    [conf]: {
      content: merged([args.conf(cloud, host), accessRules]),
      mode: "0640",
      group: name,
      options: args.options,
    },
    ...mapped(Object.entries(moreConf), ([file, sections]) => [
      file,
      { content: sections(cloud), mode: "0640", group: name, options: args.options },
    ]),
    ...mapped(programs, ({ ini, preload = [], ...app }) => [
      ini,
      {
        content: uwsgiIni(cloud, {
          account: name,
          ...app,
          ...workersOf(cloud, app),
          options: [
            ...(app.options ?? []),
            // The unit has it too. But uWSGI may start again with this file before systemd has read a changed unit.
            ...patchVariable(cloud, app.unit, "apis").map((each) => `env = ${each}`),
          ],
          preload: typeof preload === "function" ? preload(cloud) : preload,
        }),
      },
    ]),
    ...mapped(programs, ({ unit, port, ini }) => [
      dropInPath(unit),
      {
        content: uwsgiDropIn(
          unit,
          listenAddress(cloud, host),
          port,
          ini,
          ...environment(cloud, unit),
          ...environmentLine(cloud),
        ),
      },
    ]),
    ...mapped(daemons, (daemon) => [
      dropInPath(daemon),
      {
        content: dropIn(
          daemon,
          command(cloud, daemon),
          ...PERSISTENT,
          ...environment(cloud, daemon),
        ),
      },
    ]),
    ...mapped(daemonsWithoutUnit, (daemon) => [
      unitPath(daemon),
      { content: daemonUnit(daemon, name, command(cloud, daemon), ...environment(cloud, daemon)) },
    ]),
  });
  const { port: mainPort, check: mainCheck = HEALTHCHECK } = apis[0]!;
  const check: Check = (cloud, host) => ({
    params: {
      units: units.filter((unit) => !args.idle?.(cloud).includes(unit.replace(".service", ""))),
      urls: apis.map(({ port, check: path = HEALTHCHECK }) => localUrl(cloud, host, port, path)),
      ...args.check?.(cloud, host),
    },
    verify: args.check ? `${name}/verify.sh` : "lib/verify-api.sh",
  });

  return {
    name,
    layer: "openstack",
    roles: ["controller"],
    needsCompute: true,
    mode: "active/active",
    manager: "systemd",
    why: args.why,
    whenItDies: args.whenItDies,
    health: args.health,
    memoryMiB: args.memoryMiB,
    // Measured with two processes.
    reserve: ({ workers }) => ({
      memoryMiB: args.memoryMiB * Math.max(1, workers.apiProcesses / 2),
      cpus: 0.125,
    }),
    tempest: args.tempest,
    operations: args.operations,
    afterFencing: args.afterFencing,
    ...(args.fromDebian
      ? { fromDebian: true }
      : {
          upgrade: {
            check: `${name}-status ${[conf, ...Object.keys(moreConf)].map((file) => `--config-file ${file}`).join(" ")} upgrade check`,
            expand: args.schema ?? [],
            ...args.upgrade,
          },
        }),
    packages: [...args.packages, "python3-memcache", "python3-pymysql"].sort(),
    units,
    disabled: args.disabled ?? [],
    ports: apis.map(({ port, protection = PROXIED, purpose }) => tcp(port, purpose, protection)),
    frontends: apis.map(({ protection: _protection, purpose: _purpose, uwsgi, ...offer }) => ({
      name,
      unit: uwsgi?.unit,
      vips: ["internal", "public"],
      mode: "http",
      check: HEALTHCHECK,
      ...(uwsgi && {
        slots: (cloud: Cloud): number => {
          const { processes, threads } = workersOf(cloud, uwsgi);
          return processes * threads;
        },
      }),
      ...offer,
    })),
    impacts: [
      {
        files: [
          ...(args.paths ?? []),
          conf,
          ...Object.keys(moreConf),
          ...programs.map(({ ini }) => ini),
        ],
        how: restarts ? "restarts" : "reloads",
        what: `${title}'s API`,
        turns: true,
        notice: "nobody: new workers take over",
        apiCallsMayFail: false,
        ...restarts,
      },
      {
        files: [
          ...ownUnits.map((unit) => `/etc/systemd/system/${unit}.service.d/*`),
          ...daemonsWithoutUnit.map(unitPath),
        ],
        how: "restarts",
        what: `${title} (all units)`,
        turns: true,
        notice: "its current requests fail. HAProxy sends the next ones to the other controllers",
        apiCallsMayFail: true,
      },
    ],
    check,
    needs: args.needs ?? [],
    panels: args.panels,
    needsAdmin: args.needsAdmin,
    stages: {
      configure: {
        content: ({ cloud, host }) => ({
          files: {
            ...files(cloud, host),
            ...commandFiles(cloud, [
              ...(args.fromDebian ? [] : [`${name}-status`]),
              ...(args.commands ?? [`${name}-manage`]),
            ]),
            ...(args.hasCertificate && identityFile(cloud, host, "controller", name)),
          },
          directories: { ...configFolder(name), ...args.directories },
          // Of a cloud that has gone back to `security.tls: off`.
          ...(args.paths?.includes(policyPath(name)) &&
            !args.files?.(cloud)[policyPath(name)] && { absent: [policyPath(name)] }),
        }),
      },
      bootstrap: args.bootstrap
        ? databaseStage(name, `${name}/bootstrap.sh`, args.bootstrap)
        : schemaStage(name, name, args.schema ?? []),
      start: {
        after: args.startsAfter ?? [],
        content: ({ cloud, host }) => {
          const { params, secrets = [] } = args.start?.(cloud, host) ?? {};
          return {
            ...withParams(check(cloud, host), {
              ...params,
              files: Object.keys(files(cloud, host)),
              others: otherControllers(cloud, host).map((address) =>
                peerUrl(cloud, address, mainPort, mainCheck),
              ),
              proxied: vipUrl(cloud, "internal", mainPort, mainCheck),
            }),
            ...formerFiles(...ownUnits),
            secrets,
            script: [args.start ? `${name}/start.sh` : "lib/start-units.sh", "lib/await-proxy.sh"],
          };
        },
      },
      ...(finish && {
        verify: {
          afterAll: [name, ...(finish.needs ?? [])].map((each) => `${each}.start` as const),
          content: ({ cloud }) => finish.content(cloud),
        },
      }),
    },
  };
}

const HEALTHCHECK = "/healthcheck";

function workersOf(
  cloud: Cloud,
  {
    minProcesses,
    processes,
    threads,
  }: Pick<NonNullable<Api["uwsgi"]>, "minProcesses" | "processes" | "threads">,
): Pick<Uwsgi, "processes" | "threads"> {
  return {
    processes: processes ?? Math.max(cloud.workers.apiProcesses, minProcesses?.(cloud) ?? 1),
    threads: threads ?? cloud.workers.apiThreads,
  };
}

/** The commands that create a service's schema, run once for the whole cloud as `account`. */
export function schemaStage(name: string, account: string, schema: readonly string[]): StagePlan {
  return databaseStage(name, "lib/bootstrap-database.sh", () => ({ account, schema }));
}

/** What a service does once for the whole cloud, with its account in the database. */
export function databaseStage(
  name: string,
  script: string,
  params: (cloud: Cloud) => StepContent["params"],
  secrets: readonly string[] = [],
): StagePlan {
  return {
    // When the first member of Galera has joined, HAProxy moves all sessions there, and cuts what is under way.
    afterAll: ["mariadb.start"],
    content: ({ cloud }) => ({
      params: { ...params(cloud), release: cloud.release },
      secrets: [`${name}-db`, ...others(cloud, `${name}-db`), ...secrets],
      script,
    }),
  };
}

/** Debian gives this folder to the account, which could then replace files that sudo trusts, such as rootwrap.conf. */
export function configFolder(account: string): NonNullable<StepContent["directories"]> {
  return { [`/etc/${account}`]: { group: account, mode: "0750" } };
}

function mapped<T>(
  items: readonly T[],
  entry: (item: T) => readonly [string, ServiceFiles[string]],
): ServiceFiles {
  return Object.fromEntries(items.map(entry));
}
