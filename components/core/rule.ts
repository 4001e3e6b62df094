import type { Cloud, HostConfig } from "../config";
import type { StepDocument } from "./document";

/** What the rules look at in a plan. */
export interface Judged {
  readonly lab: boolean;
  readonly hosts: readonly Pick<HostConfig, "name" | "roles" | "failureDomain">[];
  readonly documents: readonly StepDocument[];
  /** Without them, the rules on options find nothing. */
  readonly options?: Pick<
    Cloud,
    "backend" | "backup" | "firewall" | "libvirt" | "monitoring" | "none" | "security"
  >;
  /** False where the passphrase of the stack's secrets is empty or generated. */
  readonly ownPassphrase: boolean;
}

export interface Rule<Plan = Judged> {
  readonly name: string;
  /** A broken mandatory rule stops `preview` and `up`. */
  readonly severity: "mandatory" | "advisory";
  /** An advisory rule that is mandatory in a cloud with `safeDefaults`. */
  readonly safeDefault?: true;
  readonly demand: string;
  readonly reason: string;
  readonly fix: string;
  /** One sentence for each violation. */
  readonly find: (plan: Plan) => readonly string[];
}

/** A rule of an extension. `documents` has what each step sends to its host. */
export type SiteRule = Rule<{ readonly cloud: Cloud } & Pick<Judged, "documents">>;
