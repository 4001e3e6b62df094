import * as openstack from "@pulumi/openstack";
import * as pulumi from "@pulumi/pulumi";
import type { OpenStack } from "../access/openstack";
import type { Context } from "../core/context";
import type { State } from "../core/state";
import type { PlannedTeam } from "../core/teams";
import { adminLogin } from "../openstack/registration";
import type { Deployed } from "./deploy";

/** By run of Pulumi, which has one cloud. A test has several in one process. */
const rosters = new WeakMap<object, Roster>();

/** A cloud's teams, and what they need of the cloud that the package doesn't export. */
export class Roster {
  readonly teams: PlannedTeam[] = [];
  /** The users and groups that teams create. */
  readonly accounts = new Map<string, { team: string; id: pulumi.Output<string> }>();
  /** All teams, or the first mistake in one. The guards wait for it, so it can't wait for the program's end. */
  readonly complete: Promise<readonly PlannedTeam[] | Error>;
  private mistake: Error | undefined;
  private open = true;
  private admin: openstack.Provider | undefined;

  /** @param login As `admin`. Undefined under Pulumi's mocks. */
  constructor(
    readonly context: Context,
    readonly deployed: Deployed,
    readonly state: State,
    readonly login: (() => Promise<OpenStack>) | undefined,
  ) {
    rosters.set(pulumi.runtime.getMonitor() ?? {}, this);
    this.complete = Promise.resolve().then(() => {
      this.open = false;
      return this.mistake ?? this.teams;
    });
  }

  /** Undefined until the program has declared its cloud. */
  static current(): Roster | undefined {
    return rosters.get(pulumi.runtime.getMonitor() ?? {});
  }

  /** Until the program first waits for something. */
  get isOpen(): boolean {
    return this.open;
  }

  /** An exception alone would let the cloud's own steps go on. */
  stop(mistake: Error): void {
    // Each waiting resource would put "error serializing property" before it.
    const { message } = mistake;
    Object.defineProperty(mistake, "message", { get: () => message, set: () => undefined });
    this.mistake ??= mistake;
  }

  /** Not `cloud.provider`, whose version is the site's choice. */
  get provider(): openstack.Provider {
    this.admin ??= new openstack.Provider("teams", adminLogin(this.context), {
      ...this.context.inCloud,
      dependsOn: [...this.deployed.last],
    });
    return this.admin;
  }
}
