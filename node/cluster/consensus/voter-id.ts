// Derives a node's voter id from its peer id, so that it is stable across restarts.
import { createHash } from 'node:crypto'
import type { PeerId } from '../../../runtime/contracts/transport.ts'

/** 48 bits: the collision probability among 1,000 nodes is 1 in 500 million. */
const voterIdBytes = 6

/** Cache size. Every membership change looks up all voter ids. */
export const voterIdCacheMax = 4_096

const cache = new Map<PeerId, number>()

export function voterIdOf(peer: PeerId): number {
  const voterId = cache.get(peer)
  return voterId ?? computeAndCache(peer)
}

/** A full cache is simply cleared; recomputing takes microseconds. */
function computeAndCache(peer: PeerId): number {
  const voterId = createHash('sha256').update(peer).digest().readUIntBE(0, voterIdBytes)
  if (cache.size >= voterIdCacheMax) cache.clear()
  cache.set(peer, voterId)
  return voterId
}
