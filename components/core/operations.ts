import type { Cloud } from "../config";
import type { StepContent } from "./document";

/** What running a service takes: the operations.ts in its folder. The services of components/operations do the work. */
export interface Operations {
  /** What `status` begins with. The script has the functions of scripts/lib/notices.sh, and changes nothing. */
  readonly notices?: {
    readonly script: string;
    readonly params?: (cloud: Cloud, stuck: readonly string[]) => StepContent["params"];
  };
  /** Where Prometheus scrapes it, on the management address of each host. */
  readonly metricsPort?: number;
  /** Prometheus's recording rules, with `CLOUD` as in an alert. */
  readonly records?: readonly { readonly name: string; readonly query: string }[];
  readonly alerts?: readonly Alert[];
  readonly graphs?: readonly Graph[];
  readonly backup?: Backup;
  /** Commands that remove old data, daily on one controller. */
  readonly purge?: readonly Purge[];
  /** What `./cloud usage` sums up for each project. */
  readonly usage?: readonly Measure[];
  readonly update?: Update;
}

export interface Measure {
  /** The key in JSON, and in the records: never change it. */
  readonly name: string;
  /** The head of its column. */
  readonly title: string;
  /**
   * A row for each resource that exists, or was deleted after `@since`: its id, its project's id, the amount that it holds now, and when it
   * was created, last changed and deleted, in UTC. The last two may be NULL.
   */
  readonly query: string;
}

/** In a query, `CLOUD` stands for the label that selects this cloud's series. */
export interface Alert {
  readonly name: string;
  readonly query: string;
  /** For so long the query has to hold. */
  readonly minutes: number;
  readonly severity: "critical" | "warning" | "none";
  /** A template of Prometheus, in which `$host` stands for the label `host`. */
  readonly summary: string;
  readonly cause: string;
  readonly remedy: string;
}

/** For an alert that fires while `status` lists this topic under "Needs attention". Its text changes, so it is no label of the alert. */
export function noticed(topic: string): Pick<Alert, "query" | "summary"> {
  const selector = `CLOUD,topic="${topic}"`;
  return {
    query: `count by (cloud, host) (openstack_ha_attention{${selector}})`,
    summary: `$host reports:{{ range printf \`topk(5, openstack_ha_attention{${selector},host="%s"})\` $labels.host | query }} {{ .Labels.text }}.{{ end }}`,
  };
}

export interface Graph {
  readonly title: string;
  readonly query: string;
  /** The label that tells its lines apart. */
  readonly by: string;
  /** As Grafana names it. */
  readonly unit: "Bps" | "percent" | "s" | "short";
}

/** A backup has all databases, whatever the services say. */
export interface Backup {
  /** Tables whose rows the nightly check counts. */
  readonly tables?: readonly string[];
  /** Defines `save FOLDER` and `check_saved FOLDER`, for what is not in a database. It runs on a controller. */
  readonly script?: string;
}

export interface Purge {
  readonly account: string;
  /** `{days}` is housekeeping.keepDeletedDays, and `{date}` the day so long ago. */
  readonly command: string;
  /** An exit code besides 0 that is no failure. */
  readonly fine?: number;
}

/** How it restarts when one of its packages, or one that these depend on, is updated. Default: its running units restart. */
export interface Update {
  /** Instead of the service's packages. */
  readonly packages?: readonly string[];
  /** Instead of the service's units. */
  readonly units?: readonly string[];
  /** They may replace the functions of updates/service.sh. */
  readonly scripts?: readonly string[];
  /** Services that stop with it. */
  readonly stops?: readonly string[];
  /** Servers (VMs) leave the host first. */
  readonly movesServers?: true;
}

/** How a service that runs OpenStack's code moves to another release. Its commands run on one controller, as the service's account. */
export interface Upgrade {
  /** Online data migrations. The old release completes its own first, and the new one runs them when the upgrade is final. */
  readonly migrate?: readonly string[];
  /** The new release's check, before anything changes. A warning passes. */
  readonly check?: string;
  /** Parts of that check whose failure means nothing, by their titles. */
  readonly obsoleteChecks?: readonly string[];
  /** Changes of the schema that the old release can work with. */
  readonly expand?: readonly string[];
  /** Those that end the way back. */
  readonly contract?: readonly string[];
  /** Units that don't work beside the other release. They stop on all hosts before the first one starts again. */
  readonly halts?: {
    readonly units: readonly string[];
    readonly onlyBack?: true;
    readonly notice: string;
  };
  /** By the release that the cloud leaves: a script with the function `revert`, which makes that release's data readable for the old one. */
  readonly revert?: Readonly<Record<string, string>>;
}
