import { createRequire } from "node:module";
import type * as pulumi from "@pulumi/pulumi";

const load = createRequire(__filename);

/** Pulumi's SDK, for files that the commands share with the program. Loading it takes a command longer than all else. */
export const sdk = (): typeof pulumi => load("@pulumi/pulumi") as typeof pulumi;
