import type * as pulumi from "@pulumi/pulumi";
import type { Cloud } from "../config";
import type { Secrets } from "../secrets";
import type { Host } from "./host";
import type { Journal } from "./journal";

/** What the resources of a cloud are made from. */
export interface Context {
  readonly cloud: Cloud;
  readonly secrets: Secrets;
  readonly hosts: readonly Host[];
  readonly journal: Journal;
  /** Options of the components directly below the cloud. */
  readonly inCloud: pulumi.ComponentResourceOptions;
}
