// The calls with which nodes compare their copies of records.
import { definePeerCall } from '../peer-calls/peer-call.ts'
import { parseListing } from './catch-up/stream-listing.ts'
import { parseHandoffNotes } from './commit-status/handoff-notes.ts'
import { textInput, textsInput } from '../../hosting/thread-rpc/rpc-table.ts'
import type { ReplicaVersion } from './resume-point.ts'
import type { PeerCall } from '../peer-calls/peer-call.ts'
import type { Listing, StreamPage } from './catch-up/stream-listing.ts'
import type { HandoffNote } from './commit-status/shard-status.ts'

export const listStreamsCall: PeerCall<Listing, StreamPage> = definePeerCall('list-streams', {
  callers: 'trusted',
  parse: parseListing,
})
export const handoffNotesCall: PeerCall<HandoffNote[], void> = definePeerCall('handoff-notes', {
  callers: 'trusted',
  parse: parseHandoffNotes,
})
/** Answers with the actors that the member stores under these shards. */
export const storedActorsCall: PeerCall<readonly string[], readonly string[]> = definePeerCall(
  'stored-actors',
  { callers: 'trusted', parse: parseKeys },
)
/** Answers with the time of these actors' newest record on the member, or 0. */
export const lastWriteCall: PeerCall<readonly string[], number> = definePeerCall('last-write', {
  callers: 'trusted',
  parse: parseKeys,
})
export const isReadableCall: PeerCall<string, boolean> = definePeerCall('is-readable', {
  callers: 'trusted',
  parse: textInput,
})

function parseKeys(input: unknown): string[] | undefined {
  return Array.isArray(input) && input.every((key) => typeof key === 'string') ? input : undefined
}

export const recordVersionsCall: PeerCall<readonly string[], readonly ReplicaVersion[]> = definePeerCall(
  'move-trace',
  { callers: 'trusted', parse: textsInput },
)
/** Takes one root, or any number of shards. */
export const sendRecordsCall: PeerCall<string | readonly string[], null> = definePeerCall('move-bequeath', {
  callers: 'trusted',
  parse: (input) => textsInput([input].flat()),
})
