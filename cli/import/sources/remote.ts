import type { Blocks, LiveDisk } from "../../operations/blocks/disk";
import type { Remote } from "../download";
import type { Disk, Image, Server } from "../plan";
import type { Proof } from "../proof";
import type { Say } from "../tools";

/** A source on another machine. It changes no disk there. */
export interface RemoteSource {
  /** Changes nothing. @throws Error if one of them can't be copied now. */
  readonly check: (servers: readonly Server[], others: readonly (Disk | Image)[]) => Promise<void>;
  /** Returns when the server is off. */
  readonly stop: (server: Server, say: Say) => Promise<void>;
  /** Changes when the data may have. */
  readonly version: (item: Disk | Image, server: Server | undefined) => Promise<string>;
  /** Gets it ready for a download. */
  readonly offer?: (item: Disk | Image, version: string) => Promise<Remote>;
  /** Removes what `offer` or `blocks` has created. */
  readonly release: (item: Disk | Image) => Promise<void>;
  /** Changes nothing. With it, a disk is copied from snapshots while its server runs, and `offer` isn't called. */
  readonly live?: (disk: Disk) => Promise<LiveDisk | undefined>;
  /** Instead of `offer`: a disk whose server is off, to read in any order. */
  readonly blocks?: (disk: Disk) => Promise<Blocks>;
  /** Instead of `offer`: it writes the disk into a volume itself. */
  readonly fill?: (disk: Disk, volume: string) => Promise<Proof>;
  /** Ends its connections. */
  readonly close?: () => Promise<void>;
}

/** Chosen. A system may install updates while it shuts down. */
export const SHUTDOWN_SECONDS = 1200;
