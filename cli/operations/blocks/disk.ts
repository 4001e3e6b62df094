/** A disk as a range of bytes, wherever it is. */

export type Extent = readonly [offset: number, length: number];

/** Several calls may be under way at once. */
export interface Blocks {
  readonly bytes: number;
  /** The data of these extents, joined. */
  readonly read: (extents: readonly Extent[]) => Promise<Buffer>;
  /** SHA-256 of what `read` would return, in hex, computed where the disk is. */
  readonly checksum: (extents: readonly Extent[]) => Promise<string>;
  /** This process computes its checksums, so data that it has read needn't be read again. */
  readonly isLocal?: boolean;
  /** All else is zeros. */
  readonly allocated: () => Promise<Extent[]>;
}

export interface WritableBlocks extends Blocks {
  readonly write: (extents: readonly Extent[], data: Buffer) => Promise<void>;
  /** Returns when all writes would outlive a power failure. */
  readonly flush: () => Promise<void>;
}

export interface Snapshot extends Blocks {
  readonly name: string;
  /** What differs from an earlier snapshot, discarded ranges too. In any order. Too much is harmless. */
  readonly changedSince: (earlier: Snapshot) => Promise<Extent[]>;
}

/** A disk that a server may be writing to. */
export interface LiveDisk {
  /** The names of all its snapshots. */
  readonly snapshots: () => Promise<string[]>;
  /** It is also removed when the connection to its host ends. */
  readonly snapshot: (name: string) => Promise<Snapshot>;
  readonly removeSnapshot: (name: string) => Promise<void>;
}
