// The libp2p protocol id for each stream purpose.
import type { Purpose } from '../../runtime/contracts/transport.ts'

/** Streams of one purpose over one connection. */
export const purposeStreamsMax: number = 1

export const protocols: Readonly<Record<Purpose, string>> = {
  main: '/troupe/main/1',
  bulk: '/troupe/bulk/1',
  foyer: '/troupe/foyer/1',
  mesh: '/troupe/mesh/1',
}
