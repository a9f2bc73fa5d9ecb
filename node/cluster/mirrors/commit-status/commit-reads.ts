// All that a reader outside of mirrors/ may ask about the records of this node's shards.
import type { UncommittedRecord } from './uncommitted-records.ts'

export { typeIn, type UncommittedRecord } from './uncommitted-records.ts'

/** Some or all streams of an entity type. */
export interface StreamScope {
  readonly type: string
  readonly paths?: readonly string[] | undefined
}

export interface CommitReads {
  /** Rises whenever a copy is matched, or an append fails. */
  readonly matchVersion: number
  /** This node's appends of a type that have neither been acknowledged nor failed yet. */
  inFlight(type: string): ReadonlySet<UncommittedRecord>
  /** Whether a read of this node's own shards can show no inherited record that is uncommitted. */
  areCommitted(scope: StreamScope): boolean
  /**
   * Commits those records. Call when a read has ended, and then check that this node still owns the shards.
   * @throws {Fault} `records-unreachable`
   */
  beforeShowing(scope: StreamScope, timeoutMs?: number): Promise<void>
  /** Whether every in-sync mirror is matched. Only then do all of them have a record that one of them shows. */
  isMatched(key: string): boolean
  /** The types in which the peer's copy may differ. Undefined if it is not matched, so that any type may. */
  extraTypesOf(key: string, peer: number): ReadonlySet<string> | undefined
  /** Changes whenever the copies of a shard may have come to differ. A match holds for one stamp. */
  stampOf(key: string): string
}
