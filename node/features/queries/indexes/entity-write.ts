// A write as indexes, caches and followers report it to each other.
import type { IndexFields } from '../../../../runtime/contracts/query.ts'

/** Changes of one type that a check reports one by one. After more, everything cached of that type is dropped. */
export const changesPerCheck = 500

export interface EntityWrite {
  readonly path: string
  readonly seq: number
  /** Null if the entity is not in the index afterwards; undefined if the record alone does not tell. */
  readonly fields: IndexFields | null | undefined
}

export interface WriteListener {
  written(write: EntityWrite): void
  /** Any entity of the type may have changed. */
  reset(): void
}

export interface CheckResult {
  readonly writes: readonly EntityWrite[]
  /** Types with more writes than are listed. */
  readonly overflowed: readonly string[]
}

export function typeOf(path: string): string {
  return path.slice(0, path.indexOf('/'))
}
