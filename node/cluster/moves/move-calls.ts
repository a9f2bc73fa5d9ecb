// The calls between nodes that move roots and their records.
import { definePeerCall } from '../peer-calls/peer-call.ts'
import { numberInput, textInput, textsInput } from '../../hosting/thread-rpc/rpc-table.ts'
import { parseMoveRequest, parseReserveRequest, parseTransferRequest } from './move-protocol.ts'
import { parseIntroduction } from '../../hosting/root-moves/direct-replies.ts'
import { parseHandoffMessage } from '../../hosting/shard-handoff/handoff-message.ts'
import { trafficSampleMsMax } from './traffic-sample.ts'
import type { PeerCall } from '../peer-calls/peer-call.ts'
import type {
  MoveRequest,
  ReserveRequest,
  TransferRequest,
  MovePlan,
  NodeMoveResult,
} from './move-protocol.ts'
import type { Introduction } from '../../hosting/root-moves/direct-replies.ts'
import type { HandoffMessage } from '../../hosting/shard-handoff/handoff-message.ts'
import type { TransferProgress } from './progress.ts'
import type { FaultRecord } from '../../../runtime/faults/fault.ts'
import type { AnonymousRoot } from '../../../runtime/cluster/placement/drain-plan.ts'
import type { TrafficSample } from '../../../runtime/cluster/placement/affinity-plan.ts'

// Untrusted nodes take part in the moves of their own roots.
export const reserveCall: PeerCall<ReserveRequest, void> = definePeerCall('move-book', {
  callers: 'any',
  parse: parseReserveRequest,
})
export const loadCall: PeerCall<TransferRequest, void> = definePeerCall('move-load', {
  callers: 'any',
  parse: parseTransferRequest,
})
export const cancelReservationCall: PeerCall<number, void> = definePeerCall('move-cancel', {
  callers: 'any',
  parse: numberInput,
})
export const cancelMoveCall: PeerCall<number, void> = definePeerCall('move-recall', {
  callers: 'any',
  parse: numberInput,
})
export const moveProgressCall: PeerCall<number, TransferProgress | null> = definePeerCall('move-look', {
  callers: 'any',
  parse: numberInput,
})
/** Answers with the reason why roots could not move back to these definitions. */
export const checkReturnCall: PeerCall<readonly string[], FaultRecord | null> = definePeerCall(
  'move-return',
  { callers: 'any', parse: textsInput },
)
/** Answers once the root has reached its final thread, or with the fault that prevented it. */
export const awaitLandingCall: PeerCall<string, FaultRecord | null> = definePeerCall('move-landed', {
  callers: 'any',
  parse: textInput,
})

// These concern roots that the caller does not own.
export const moveRootCall: PeerCall<MoveRequest, NodeMoveResult> = definePeerCall('move-root', {
  callers: 'trusted',
  parse: parseMoveRequest,
})
export const planMoveCall: PeerCall<MoveRequest, MovePlan> = definePeerCall('move-plan', {
  callers: 'trusted',
  parse: parseMoveRequest,
})
export const sampleTrafficCall: PeerCall<number, TrafficSample> = definePeerCall('move-talk', {
  callers: 'trusted',
  parse: parseSampleMs,
})
export const anonymousRootsCall: PeerCall<null, readonly AnonymousRoot[]> = definePeerCall('move-nameless', {
  callers: 'trusted',
})

// `hosting/` sends these two, in the same way to a thread and to a node.
export const handoffMailCall: PeerCall<HandoffMessage, unknown> = definePeerCall('handoff-mail', {
  callers: 'trusted',
  parse: parseHandoffMessage,
})
export const expectRepliesCall: PeerCall<Introduction, boolean> = definePeerCall('expect-replies', {
  callers: 'trusted',
  parse: parseIntroduction,
})

function parseSampleMs(input: unknown): number | undefined {
  return typeof input === 'number' && input <= trafficSampleMsMax ? Math.max(0, input) : undefined
}
