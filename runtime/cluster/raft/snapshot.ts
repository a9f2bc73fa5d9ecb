// Raft snapshots and their encoding.
import { ByteReader } from '../../base/bytes/byte-reader.ts'
import { ByteWriter } from '../../base/bytes/byte-writer.ts'
import { votersMax } from './entry.ts'

/** Bytes of a snapshot: it is sent and written whole. */
export const snapshotBytesMax = 268_435_456

export interface Snapshot {
  /** The last included entry. Rule 33: log matching also needs its term. */
  readonly index: number
  readonly term: number
  /** The configuration at `index`. */
  readonly voters: readonly number[]
  /** The serialized replica. */
  readonly state: Uint8Array
}

export function encodeSnapshot(snapshot: Snapshot): Uint8Array {
  return new ByteWriter()
    .number(snapshot.index)
    .number(snapshot.term)
    .numbers(snapshot.voters)
    .bytes(snapshot.state)
    .done()
}

/** @returns undefined if malformed. Retains a view of the input. */
export function decodeSnapshot(bytes: Uint8Array): Snapshot | undefined {
  const reader = new ByteReader(bytes)
  const index = reader.number()
  const term = reader.number()
  const voters = reader.numbers(votersMax)
  const state = reader.bytes(snapshotBytesMax)
  return reader.isDone ? { index, term, voters, state } : undefined
}
