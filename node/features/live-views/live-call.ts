// The call with which live views read from other nodes.
// It stands apart from the code that uses it, which loads on demand.
import { definePeerCall } from '../../cluster/peer-calls/peer-call.ts'
import type { PeerCall } from '../../cluster/peer-calls/peer-call.ts'
import type { ChangeCursor } from './change-log.ts'
import type { RecordRequest } from '../../cluster/commit-feed/committed-records.ts'

export type LiveRequest =
  | { readonly type: 'changes'; readonly after: ChangeCursor | null; readonly topics: readonly string[] }
  | ({ readonly type: 'records' } & RecordRequest)
  | { readonly type: 'presence'; readonly path: string }

/** The reply depends on the request's type: see `LiveServer.serve`. */
export const liveCall: PeerCall<LiveRequest, unknown> = definePeerCall('live', { callers: 'trusted' })
