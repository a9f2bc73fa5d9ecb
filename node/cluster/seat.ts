// Derives a node's voter id from its peer id, so that it is stable across restarts.
import { createHash } from 'node:crypto'
import type { PeerId } from '../../runtime/transport.ts'

/** 48 bits: the collision probability among 1,000 nodes is 1 in 500 million. */
const seatBytes = 6

/** Cache size. Every membership change looks up all voter ids. */
export const seatsKnownMax = 4_096

const known = new Map<PeerId, number>()

export function seatOf(peer: PeerId): number {
  const seat = known.get(peer)
  return seat ?? learnt(peer)
}

/** A full cache is simply cleared; recomputing takes microseconds. */
function learnt(peer: PeerId): number {
  const seat = createHash('sha256').update(peer).digest().readUIntBE(0, seatBytes)
  if (known.size >= seatsKnownMax) known.clear()
  known.set(peer, seat)
  return seat
}
