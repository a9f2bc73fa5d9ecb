// What an owner knows about the records of one shard, as a value with pure transitions.
//
// unlisted → listing → listed: the first read of an ownership looks for inherited records in the log.
// listing → unlisted: the log could not be read, and the next read tries again.
// any → listed: the previous owner's note names them, or the shard can have none.
// listed → listing: the shard has left this node and returned.
//
// Being in sync only means that a copy lacks no acknowledged record. After a failover or a failed append, either node may
// also have a record that was never acknowledged. A comparison removes such differences, and so matches the copy.
import { invariant } from '../../../../runtime/base/invariant.ts'
import type { Unit } from '../ownership.ts'

/** The streams that may be uncommitted. Holds only for the ownership that begins with this epoch. */
export type HandoffNote = readonly [key: string, firstEpoch: number, ids: readonly string[]]

type Types = ReadonlySet<string>

export interface ShardStatus {
  readonly phase: 'unlisted' | 'listing' | 'listed'
  /** The first epoch of the ownership for which the phase holds. */
  readonly firstEpoch: number
  /** From the previous owner. It can arrive before this node learns that it owns the shard. */
  readonly note?: HandoffNote | undefined
  /** The peers that have no stream that this node lacks, under one ownership. */
  readonly compared?: { readonly firstEpoch: number; readonly peers: readonly number[] }
  /** By matched peer, the types of the streams that only the peer has. A comparison cannot remove those. */
  readonly matched?: { readonly stamp: string; readonly peers: ReadonlyMap<number, Types> }
  /** The appends that failed after a mirror may have received them. */
  readonly failures: number
}

export type ShardEvent =
  | { readonly type: 'listing-began' | 'listing-ended' | 'note-applied' | 'has-none'; readonly unit: Unit }
  | { readonly type: 'listing-failed' | 'append-failed' }
  | { readonly type: 'note-received'; readonly note: HandoffNote }
  | { readonly type: 'compared'; readonly unit: Unit; readonly peer: number }
  | { readonly type: 'matched'; readonly peer: number; readonly stamp: string; readonly extraTypes: Types }

export const initialStatus: ShardStatus = { phase: 'unlisted', firstEpoch: 0, failures: 0 }

export function isListed({ phase, firstEpoch }: ShardStatus, unit: Unit): boolean {
  return phase === 'listed' && firstEpoch === unit.firstEpoch
}

export function nextStatus(status: ShardStatus, event: ShardEvent): ShardStatus {
  const { phase, note, compared, matched } = status
  switch (event.type) {
    case 'listing-began':
      invariant(phase !== 'listing' && !isListed(status, event.unit), 'A shard is listed once per ownership')
      return { ...status, phase: 'listing', firstEpoch: event.unit.firstEpoch }
    case 'listing-ended':
      invariant(phase !== 'unlisted', 'A listing ended that had not begun')
      return { ...status, phase: 'listed', firstEpoch: event.unit.firstEpoch }
    case 'listing-failed':
      invariant(phase !== 'unlisted', 'A listing failed that had not begun')
      return phase === 'listing' ? { ...status, phase: 'unlisted' } : status
    case 'has-none':
      invariant(event.unit.member !== 0, 'Only an owner knows that a shard has no inherited records')
      return { ...status, phase: 'listed', firstEpoch: event.unit.firstEpoch }
    // A note comes from the network and an append fails on the disk, so these two are valid in any state.
    case 'note-received':
      return { ...status, note: event.note }
    case 'append-failed':
      return { ...status, failures: status.failures + 1 }
    case 'note-applied':
      invariant(note?.[1] === event.unit.firstEpoch, 'A note holds only for the ownership that it names')
      return { ...status, phase: 'listed', firstEpoch: note[1], note: undefined }
    case 'compared': {
      const { firstEpoch, member } = event.unit
      invariant(event.peer !== member, 'An owner compares a shard with another node')
      const others = compared?.firstEpoch === firstEpoch ? compared.peers : []
      return { ...status, compared: { firstEpoch, peers: [...new Set([...others, event.peer])] } }
    }
    case 'matched': {
      invariant(event.peer !== 0, 'Only the copy of a member is matched')
      const peers = new Map(matched?.stamp === event.stamp ? matched.peers : [])
      return { ...status, matched: { stamp: event.stamp, peers: peers.set(event.peer, event.extraTypes) } }
    }
  }
}
