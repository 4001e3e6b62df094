import { z } from "zod";
import { integer } from "../../config/primitives";
import type { ServiceOptions } from "../../config/service-options";

const galera = z
  .strictObject({
    bufferPoolMiB: integer(64, 1048576, 256).describe(
      "MiB of memory for InnoDB's pages, on each controller. Default 256, enough for a control plane that fits a lab.",
    ),
    maxConnections: integer(50, 100000, 1500).describe(
      "Connections at once, of all controllers together. Default 1500.",
    ),
    gcacheMiB: integer(32, 1048576, 1024).describe(
      "MiB of recent writes kept on disk; a member that missed no more than this rejoins without a full copy. Default 1024 (Galera's own: 128).",
    ),
    applierThreads: integer(1, 64, 8).describe(
      "Threads that apply the other members' writes (wsrep_slave_threads). Default 8.",
    ),
    joinTimeoutSeconds: integer(120, 86400, 900).describe(
      "Seconds that a member may take to join and copy the database. Default 900. 1 GbE copies 30 GB in 300 s.",
    ),
  })
  .describe("The database cluster.");

const database = z
  .strictObject({
    poolSize: integer(1, 100, 5).describe(
      "Connections that a service process keeps open. Default 5.",
    ),
    poolOverflow: integer(0, 200, 50).describe(
      "Connections that it may open on top of these. Default 50 (oslo.db's own).",
    ),
  })
  .describe("How OpenStack services use the database.");

export const options = {
  blocks: { galera: galera.prefault({}), database: database.prefault({}) },
} satisfies ServiceOptions;
