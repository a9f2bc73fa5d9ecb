// At a handoff, the owner tells its successor which streams may be uncommitted. Otherwise the successor would suspect all
// that it has logged since its baseline, which is the whole shard if it has just copied it.
//
// The owner can speak for the successor's copy only after it has compared the two, because that copy could have records of
// an earlier owner. A note that is missing or lost only costs the listing.
import { firstEpochOf } from '../ownership.ts'
import type { HandoffNote, ShardStatus } from './shard-status.ts'
import type { Unit } from '../ownership.ts'

/** For a shard with more, the successor makes its own list. */
const notedIdsMost = 100

/** Call when a shard's entities have stopped. @param ids its streams that may be uncommitted */
export function noteFor(status: ShardStatus, unit: Unit, ids: readonly string[]): HandoffNote | undefined {
  const { compared } = status
  const isKnown = compared?.firstEpoch === unit.firstEpoch && compared.peers.includes(unit.recipient ?? 0)
  return isKnown && ids.length <= notedIdsMost ? [unit.key, firstEpochOf(unit.epoch), ids] : undefined
}

export function parseHandoffNotes(input: unknown): HandoffNote[] | undefined {
  return Array.isArray(input) && input.every(isNote) ? input : undefined
}

function isNote(note: unknown): note is HandoffNote {
  if (!Array.isArray(note) || typeof note[0] !== 'string' || !Number.isSafeInteger(note[1])) return false
  return Array.isArray(note[2]) && note[2].every((id) => typeof id === 'string')
}
