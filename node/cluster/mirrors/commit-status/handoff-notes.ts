// At a handoff, the owner tells its successor which streams may be uncommitted. Otherwise the successor would suspect all
// that it has logged since its baseline, which is the whole shard if it has just copied it.
//
// The owner can speak for the successor's copy only after it has compared the two, because that copy could have records of
// an earlier owner. A note that is missing or lost only costs the listing.
import { firstEpochOf } from '../ownership.ts'
import type { ReplicationContext } from '../replication-context.ts'
import type { Unit } from '../ownership.ts'

/** For a shard with more, the successor makes its own list. */
const notedIdsMost = 100

/** Holds only for the ownership that begins with this epoch. */
export type HandoffNote = readonly [key: string, firstEpoch: number, ids: readonly string[]]

export class HandoffNotes {
  readonly #deps: ReplicationContext
  /** By shard key: the peers whose copies this node has compared under one ownership. */
  readonly #compared = new Map<string, { readonly firstEpoch: number; readonly peers: Set<number> }>()
  /** By shard key. */
  readonly #received = new Map<string, HandoffNote>()

  constructor(deps: ReplicationContext) {
    this.#deps = deps
  }

  /** @param unit as it was when the comparison began. The peer has no stream that this node lacks. */
  compared({ key, firstEpoch }: Unit, peer: number): void {
    const known = this.#compared.get(key)
    const peers = known?.firstEpoch === firstEpoch ? known.peers : new Set<number>()
    this.#compared.set(key, { firstEpoch, peers: peers.add(peer) })
  }

  /** Call when a shard's entities have stopped. @param uncommitted its streams that may be */
  noteFor(
    { key, epoch, firstEpoch, recipient }: Unit,
    uncommitted: readonly string[],
  ): HandoffNote | undefined {
    const compared = this.#compared.get(key)
    const isKnown = compared?.firstEpoch === firstEpoch && compared.peers.has(recipient ?? 0)
    return isKnown && uncommitted.length <= notedIdsMost ? [key, firstEpochOf(epoch), uncommitted] : undefined
  }

  send(member: number, notes: readonly HandoffNote[]): void {
    const { call } = this.#deps
    if (notes.length > 0) call(member, 'handoff-notes', notes).catch(() => undefined)
  }

  receive(notes: readonly HandoffNote[]): void {
    for (const note of notes) this.#received.set(note[0], note)
  }

  /** The streams that may be uncommitted, if the previous owner has named them. */
  take({ key, firstEpoch }: Unit): readonly string[] | undefined {
    const note = this.#received.get(key)
    if (note?.[1] !== firstEpoch) return undefined
    this.#received.delete(key)
    return note[2]
  }
}

export function parseHandoffNotes(input: unknown): HandoffNote[] | undefined {
  return Array.isArray(input) && input.every(isNote) ? input : undefined
}

function isNote(note: unknown): note is HandoffNote {
  if (!Array.isArray(note) || typeof note[0] !== 'string' || !Number.isSafeInteger(note[1])) return false
  return Array.isArray(note[2]) && note[2].every((id) => typeof id === 'string')
}
