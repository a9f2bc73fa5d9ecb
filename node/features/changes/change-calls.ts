// The calls that list stored entities and their changes.
// They stand apart from the code that uses them, which loads on demand.
import { definePeerCall } from '../../cluster/peer-calls/peer-call.ts'
import type { PeerCall } from '../../cluster/peer-calls/peer-call.ts'
import type { Mark } from './change-position.ts'
import type { JournalHead } from '../../../runtime/contracts/journal.ts'
import type { SharedObjects } from '../../../runtime/contracts/commit.ts'
import type { FaultRecord } from '../../../runtime/faults/fault.ts'
import type { DurableTimer } from '../../../runtime/durable/delivery-state.ts'

export interface WalkRequest {
  readonly type: string
  /** The `next` of the previous page, or any path. */
  readonly after?: string | undefined
  /** Only these paths, which must be sorted. */
  readonly paths?: readonly string[] | undefined
  /** Only the entities with a timer or other stored work that is due by this time. */
  readonly dueByMs?: number
  /** Lists each head without reading its records, so also those of entities without a state. */
  readonly onlyHeads?: boolean
  readonly withStates?: boolean
  /** Adds what `export` needs besides the state, and also lists an entity that has only timers of the app. */
  readonly withTimers?: boolean
  /** Names the transaction of each prepared entity, and lists such an entity even if it has no state yet. */
  readonly withPrepared?: boolean
  readonly ignoresConversions?: boolean
}

export interface WalkedEntity extends Pick<JournalHead, 'seq' | 'atMs'> {
  readonly path: string
  readonly key: string
  readonly state?: unknown
  /** What `state` loses on its way from another node. */
  readonly shared?: SharedObjects | undefined
  /** Of `state`. An owner with the previous release leaves it out. */
  readonly version?: number
  /** Its stored state has an older shape than the owner's definition. */
  readonly needsConversion?: boolean
  readonly prepared?: string
  readonly hasNoState?: boolean
  readonly timers?: readonly DurableTimer[]
  readonly erasedAtMs?: number | undefined
  /** Why its state cannot be read. */
  readonly fault?: FaultRecord
}

export interface EntityPage {
  /** In the order of their paths. A page before the last may be empty. */
  readonly entities: readonly WalkedEntity[]
  readonly next: string | null
  /** The versions of the definition that have read them. */
  readonly versions: readonly number[]
}

export type ShardWalk = WalkRequest & { readonly shards: readonly number[] }

export const walkCall: PeerCall<ShardWalk, EntityPage> = definePeerCall('walk', { callers: 'trusted' })

export interface ChangedPathsRequest {
  readonly type: string
  /** Without it, the member describes its journal's tip. */
  readonly from?: number
  /** Those of the reader's position. */
  readonly marks?: readonly Mark[]
  /** The position is compared with no other process's, so it needs no signature. */
  readonly isLocal?: boolean
}

export interface ChangedPaths {
  /** Its tip follows the listed paths. Undefined if the member does not have the type. */
  readonly mark?: Mark
  readonly paths: readonly string[]
  /** The given mark from which this member's journal continues. */
  readonly continued?: Mark | undefined
}

export const changedPathsCall: PeerCall<ChangedPathsRequest, ChangedPaths> = definePeerCall('changedPaths', {
  callers: 'trusted',
})
