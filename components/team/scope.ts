import type * as pulumi from "@pulumi/pulumi";
import type { Roster } from "../engine/roster";
import type { Settings } from "./arguments";

/** What each part of a team is declared with. */
export interface Scope {
  readonly team: Settings;
  readonly roster: Roster;
  readonly projectId: pulumi.Output<string>;
  readonly options: pulumi.CustomResourceOptions;
}
