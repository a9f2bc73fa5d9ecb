// The calls through which a node learns of other nodes' writes.
// They stand apart from the code that uses them, which loads on demand.
import { definePeerCall } from '../../../cluster/peer-calls/peer-call.ts'
import type { PeerCall } from '../../../cluster/peer-calls/peer-call.ts'
import type { CopyAnswer, CopyRequest } from './copy-grants.ts'
import type { CheckResult } from '../indexes/entity-write.ts'

/** `signature` tells how the owner indexes the type. `data` is null if the entity is not in the index. */
export type CommittedRow = readonly [path: string, seq: number, signature: string, data: Uint8Array | null]

export interface WritesRequest {
  /** The owner's tenure in the caller's view. */
  readonly tenure: string | undefined
  readonly types: readonly string[]
  /** A position of the owner's journal; null to learn where it ends. */
  readonly from: number | null
  /** From a mirror. */
  readonly copy?: CopyRequest
}

export interface OwnerWrites extends CheckResult {
  readonly next: number
  /** For a mirror. */
  readonly copy?: CopyAnswer
  readonly rows?: readonly CommittedRow[]
}

export const writesCall: PeerCall<WritesRequest, OwnerWrites | null> = definePeerCall('writes', {
  callers: 'trusted',
})
export const committedRowsCall: PeerCall<readonly CommittedRow[], void> = definePeerCall('committedRows', {
  callers: 'trusted',
})
