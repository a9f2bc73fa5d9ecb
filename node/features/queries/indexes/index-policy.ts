// How indexes are maintained in a node's own SQLite file, and in the tables that all nodes of a store share.

export interface IndexPolicy {
  /** What this node knows of a table stays true: its position, the types of its values, and that no row is dirty. */
  readonly trustsMemory: boolean
  /** Whether a catch-up saves the table's position. Otherwise only the background does, so that queries do not contend. */
  readonly savesPositionAtOnce: boolean
  /** Whether new records start a round. Otherwise rounds poll, because the tip moves with the writes of all nodes. */
  readonly followsTip: boolean
  /** The longest time between rounds, after one that had work and after one that had none. */
  readonly busyRoundMs: number
  readonly quietRoundMs: number
  /** After a failure, the next round comes at least this late, unless another index has work left. */
  readonly retryMsMin: number
  /** How soon updates are stored, for the queries of other nodes. Undefined leaves them to the next round. */
  readonly flushMs: number | undefined
  /** Whether a built table also gets the shards of other owners, so that a failover finds little to do. */
  readonly indexesOtherShards: boolean
  /** Rows of a build for each turn beside queries: a few milliseconds of work for the threads that queries need. */
  readonly rowsBesideQueries: number
  /** Whether a table can be ahead of the journal, because the journal is another file that can lose records. */
  readonly mayOutliveRecords: boolean
  /** Whether nodes of other releases may be using their tables, with all of their fields. */
  readonly servesOtherReleases: boolean
  /** Whether releases before 0.6.0 may have lost the items of a row. */
  readonly repairsItems: boolean
  /** Whether SQL indexes are finished in the background, so that they must be requested again. */
  readonly createsIndexesLater: boolean
  /** Whether a table is emptied in steps first. SQLite overwrites each page that it drops, and runs no lookup meanwhile. */
  readonly emptiesBeforeDrop: boolean
}

export const ownTablesPolicy: IndexPolicy = {
  trustsMemory: true,
  savesPositionAtOnce: true,
  followsTip: true,
  busyRoundMs: Infinity,
  quietRoundMs: Infinity,
  retryMsMin: 0,
  flushMs: undefined,
  indexesOtherShards: true,
  rowsBesideQueries: 16,
  mayOutliveRecords: true,
  servesOtherReleases: false,
  repairsItems: false,
  createsIndexesLater: false,
  emptiesBeforeDrop: true,
}

export const sharedTablesPolicy: IndexPolicy = {
  trustsMemory: false,
  savesPositionAtOnce: false,
  followsTip: false,
  busyRoundMs: 1_000,
  quietRoundMs: 5_000,
  retryMsMin: 5_000,
  // Until then, a query that needs the table stores the rows itself.
  flushMs: 100,
  indexesOtherShards: false,
  // PostgreSQL does its part in another process.
  rowsBesideQueries: 64,
  mayOutliveRecords: false,
  servesOtherReleases: true,
  repairsItems: true,
  createsIndexesLater: true,
  emptiesBeforeDrop: false,
}
