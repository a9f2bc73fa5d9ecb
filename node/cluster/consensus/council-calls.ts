// The call that makes another member read the council's log.
import { definePeerCall } from '../peer-calls/peer-call.ts'
import type { PeerCall } from '../peer-calls/peer-call.ts'
import type { PeerCalls } from '../peer-calls/peer-calls.ts'

/** The member reads the council's log, and answers with the newest format level of its release. */
export const formatLevelCall: PeerCall<null, number> = definePeerCall('format-level', { callers: 'trusted' })

/** Resolves once the member has applied everything that the council had committed before the call. */
export function makePeerReadCouncilLog(calls: PeerCalls, member: number): Promise<unknown> {
  return calls.ask(member, formatLevelCall, null)
}
