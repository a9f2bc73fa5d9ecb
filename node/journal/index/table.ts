// The interface of an ordered key-value store with atomic batches, implemented by LevelDB and the test kit.
import type { CheckedFile } from './level-blocks.ts'

/** Callers may retain entries but must not mutate them. */
export type TableEntry = readonly [key: Uint8Array, value: Uint8Array]

/** An undefined value deletes the key. */
export type TableChange = readonly [key: Uint8Array, value: Uint8Array | undefined]

/** A key range in byte order. */
export interface TableRange {
  readonly gt?: Uint8Array | undefined
  readonly gte?: Uint8Array | undefined
  readonly lt?: Uint8Array | undefined
  readonly lte?: Uint8Array | undefined
  /** From the last one down. */
  readonly reverse?: boolean | undefined
  /** How many at most; Infinity for all. */
  readonly limit?: number | undefined
}

/** Every method throws the Fault `index-damaged` when what was stored cannot be read any more, and `index-failed` for anything else. */
export interface Table {
  get(key: Uint8Array): Promise<Uint8Array | undefined>
  /** In the order of the keys asked for. */
  getMany(keys: readonly Uint8Array[]): Promise<readonly (Uint8Array | undefined)[]>
  /** Entries as they were when the first chunk was read, some at a time, never an empty chunk. */
  range(range: TableRange): AsyncIterable<readonly TableEntry[]>
  /**
   * Applies changes atomically, in order. They are visible at once and durable later: a machine crash may lose the
   * newest batches, a process exit none. Do not mutate the buffers until it settles.
   */
  write(changes: readonly TableChange[]): Promise<void>
  /** Deletes a range, not atomically. */
  clear(range: TableRange): Promise<void>
  /** Removes deleted and overwritten values from the files, if the table has any. */
  compact?(): Promise<void>
  /** Deletes the table's files, however damaged, and continues empty. Only a table that detects damage has this. */
  reset?(): Promise<void>
  /** Reads the files themselves, one at a time, beside any other call. */
  checkFiles?(): AsyncIterable<CheckedFile>
  /** Waits for running operations. No calls may follow. */
  close(): Promise<void>
}
