// The statistics that `node.admin` returns. Counters are cumulative: compute a rate from two readings.
import type { HeldCounts } from '../../../features/work-hold.ts'
import type { HungItem } from '../../../../runtime/contracts/stuck.ts'
import type { FaultCount, OperationCounts } from '../../../../runtime/cell/diagnostics/operations.ts'
import type { LeaseStatistics } from '../../../cluster/membership/lease-pauses.ts'
import type { ActorStatus, ActorView } from '../../../../runtime/cell/diagnostics/inspect.ts'
import type { EventKind } from '../../../../runtime/cell/diagnostics/event-log.ts'
import type { LatencyHistogram } from '../../../../runtime/cell/diagnostics/handler-latency.ts'
import type { FaultRecord } from '../../../../runtime/faults/fault.ts'
import type { MemberStatus } from '../../../../runtime/cluster/state/member.ts'
import type { CopyStatistics } from '../../../../runtime/cluster/state/replicas/live-copies.ts'

/** The live actors of one definition in one thread. */
export interface DefinitionStatistics {
  readonly definition: string
  actors: number
  /** Actors that are waiting for a restart. */
  failed: number
  waiting: number
  /** The longest mailbox. */
  waitingMax: number
}

export interface MessageCounters {
  readonly actors: number
  readonly handled: number
  /** Messages in mailboxes now. */
  readonly waiting: number
  readonly restarts: number
  readonly deadLetters: number
}

/** Counters start at zero in a replacement thread, which has the same slot and a new id. */
export interface ThreadStatistics extends MessageCounters {
  /** 0 is the main thread. */
  readonly slot: number
  readonly id: number
  /** Present if the thread is dedicated to one root, so that no other can move there. */
  readonly isDedicated?: true
  readonly heapBytes: number
  /** Event-loop time spent working and waiting. */
  readonly activeMs: number
  readonly idleMs: number
  /** How many actors supervision has given up, and up to 20 of them that have no successor. */
  readonly givenUp?: {
    readonly total: number
    readonly actors: readonly { readonly path: string; readonly message: string }[]
  }
  /** Its longest mailboxes, with the age of their oldest message. */
  readonly backlogs?: readonly { readonly path: string; readonly waiting: number; readonly ageMs: number }[]
  /** Up to five actors that wait for a backoff after a failure, or keep failing. */
  readonly failing?: readonly { readonly path: string; readonly restarts: number; readonly message: string }[]
  readonly deadReasons: Readonly<Record<string, number>>
  readonly definitions: readonly Readonly<DefinitionStatistics>[]
}

/** The counters are sums over `threads`. */
export interface NodeStatistics extends MessageCounters {
  readonly node: string
  /** Wall-clock time of the reading. */
  readonly atMs: number
  readonly uptimeMs: number
  /** CPU time of the process. */
  readonly cpuMs: number
  readonly rssBytes: number
  /** Memory in use on the machine or in the container, from 0 to 1. */
  readonly memoryShare: number
  readonly threads: readonly ThreadStatistics[]
  /** Slots of the threads that did not respond. */
  readonly silentThreads: readonly number[]
  readonly threadsReplaced: number
  /** Set if the node holds its stored work. Null until that has been counted. */
  readonly heldWork?: HeldCounts | null
  /** Stored work that waits for the fix of a bug, or for an operator's decision. */
  readonly stuckItems?: number
  /** The faults of the projections that have failed or cannot save. */
  readonly failedProjections?: readonly { readonly message: string; readonly hint: string }[]
  /** How many handlers and steps are hung, and the five oldest. */
  readonly hung?: { readonly total: number; readonly items: readonly HungItem[] }
  /** The first hung steps that hold a slot of a queue. */
  readonly blockingSteps?: readonly HungItem[]
  /** Entities that cannot be indexed, as of an earlier reading. */
  readonly unindexed?: number
  /** Entities whose stored data the app has failed to read in the last ten minutes. */
  readonly unreadable?: number
  /** In an embedded cluster. */
  readonly copies?: CopyStatistics
  /** Payload bytes by the node that has sent them, since its connection opened. */
  readonly receivedBytes?: Readonly<Record<string, number>>
  /** The node has no lease and runs no actors. */
  readonly isFrozen: boolean
  /** Why the node cannot serve, if its disk or network fails. */
  readonly impairment?: { readonly message: string; readonly hint: string }
  /** Absent without a cluster. */
  readonly lease?: LeaseStatistics
  /** Why the node is slow, or has handed its work to the others. */
  readonly slowness?: {
    readonly cause: 'disk' | 'pauses' | 'database' | 'link'
    readonly message: string
    readonly hint: string
  }
  /** How long a recent write took to become durable on the node's disk or in PostgreSQL. */
  readonly syncMs?: number
  /** The membership view that the node has applied; 0 without a cluster. */
  readonly view: number
  /** The members that it is connected to. */
  readonly peers: readonly string[]
  readonly replicas: readonly ReplicaStatistics[]
}

export interface DefinitionLatency extends Readonly<LatencyHistogram> {
  readonly definition: string
}

/** How one operation has ended for its callers. */
export interface OperationStatistics extends Readonly<Omit<OperationCounts, 'faults'>> {
  /** The receiver's node. An expiry is counted on the caller's node, so sum the rows of all nodes. */
  readonly node: string
  /** `isError` is false for a refusal, which can be a correct answer. */
  readonly faults: readonly Readonly<FaultCount & { isError: boolean }>[]
}

/** The counts only rise until the node restarts. A lost thread takes with it what it handled since the last reading. */
export interface NodeLatencies {
  readonly node: string
  /** Wall-clock time at which the counts were zero. */
  readonly startedAtMs: number
  /** Those that have handled a message. Empty unless the node has the option `latencies`. */
  readonly definitions: readonly DefinitionLatency[]
  readonly operations?: readonly OperationStatistics[]
  /** The version of each loaded definition. */
  readonly versions: Readonly<Record<string, number>>
}

/** One replica of a node's journal. */
export interface ReplicaStatistics {
  readonly node: string
  /** Roots and shards that it should hold, and how many of them it does. */
  readonly assigned: number
  readonly inSync: number
  /** Actors with unreplicated writes. */
  readonly behind: number
  /** How long a response has been outstanding. */
  readonly lateMs: number
}

/** The path from one node to another. */
export interface RouteLine {
  readonly node: string
  readonly to: string
  /** `routed` goes through the nodes in `via`, and `relayed` through a proxy to a node behind NAT. */
  readonly state: 'direct' | 'routed' | 'relayed' | 'down'
  readonly via: readonly string[]
  /** Of the path in use; null while it is down or not measured yet. */
  readonly rttMs: number | null
  /** The share of recent probes that were late enough to have been retransmitted, from 0 to 1. */
  readonly loss: number | null
  /** Of the direct link, whether or not it is in use; null while it is down. */
  readonly directRttMs: number | null
  readonly directLoss: number | null
  /** How often the connection has changed its path. */
  readonly switches: number
  /** The time left of a `reroute`. */
  readonly pinnedMs: number
  readonly isCompressed: boolean
}

export interface NodeReport {
  readonly name: string
  readonly status: MemberStatus
  readonly labels: readonly string[]
  /** Response time; null if the node did not respond. */
  readonly rttMs: number | null
  readonly statistics: NodeStatistics | null
}

export interface ActorStatistics extends ActorView {
  readonly node: string
  readonly thread: number
  /** The path of the root that it moves with. */
  readonly root: string
  /** 0 for a root. */
  readonly depth: number
  /** Messages that were answered with a fault or became dead letters. */
  readonly failed: number
  readonly lastFault: Pick<FaultRecord, 'code' | 'message'> | null
}

export const actorSortKeys = ['waiting', 'restarts', 'cpuMs', 'handled'] as const

export interface ActorQuery {
  /** Default: all nodes. */
  readonly node?: string | undefined
  /** Only this path and the paths below it. */
  readonly under?: string | undefined
  readonly definition?: string | undefined
  readonly status?: ActorStatus | undefined
  /** Part of the path or definition name, in any case. */
  readonly search?: string | undefined
  /** Actors whose descendants are left out. */
  readonly collapsed?: readonly string[] | undefined
  /** Definitions whose roots are left out, with their descendants. */
  readonly hiddenRoots?: readonly string[] | undefined
  /** Largest first. Default: parents before their children. */
  readonly sort?: (typeof actorSortKeys)[number] | undefined
  readonly offset?: number | undefined
  /** Default 100. */
  readonly limit?: number | undefined
}

export interface ActorPage {
  readonly actors: readonly ActorStatistics[]
  /** Matches before `offset` and `limit` are applied. */
  readonly total: number
  /** Nodes that did not respond, or have a thread that did not. */
  readonly incomplete: readonly string[]
}

export interface RecentEvent {
  /** Unique in the cluster. */
  readonly id: string
  readonly node: string
  /** ISO 8601. */
  readonly at: string
  readonly kind: EventKind
  readonly path: string
  readonly text: string
}

export interface HotspotQuery {
  /** Paths to report even if they do not stand out. */
  readonly include?: readonly string[]
  /** Subtrees to leave out. */
  readonly exclude?: readonly string[]
}

export interface Hotspot extends ActorView {
  readonly thread: number
  readonly root: string
  readonly parent: string | null
  readonly isDurable: boolean
  readonly isPool: boolean
  readonly isDisposable: boolean
  readonly hasResources: boolean
  /** Whether a move of its root would interrupt a task that is not declared interruptible. */
  readonly hasTasks?: boolean
  /** Time since its running handler began or last made progress, and the limit that its definition declares. */
  readonly stalledMs: number
  readonly stuckMs: number | null
  /**
   * Time for which its definition has completed nothing on this thread, while asks expired or handlers piled up.
   * It is 0 for all but the definition's longest-running actor.
   */
  readonly outageMs: number
  /** The code of the last fault that a handler threw. */
  readonly faultCode: string | null
  /** The actor that sent the message of that handler. */
  readonly failedSender: string | null
  /** Messages whose handler returned, and those whose handler threw. */
  readonly succeeded: number
  readonly failed: number
  readonly lastFault: string | null
  /** An estimate, refreshed less often on a thread with many active actors. */
  readonly stateBytes: number
  /** The actors that sent the running message and the first queued ones, most frequent first. */
  readonly senders: readonly { readonly path: string; readonly share: number; readonly isAsking: boolean }[]
}

export interface ExhaustedActor {
  readonly path: string
  readonly reason: string
  readonly definition?: string | undefined
  /** An entity, or a child of one. The next message activates it again. */
  readonly isEntity?: boolean
}

/** What the actors of one definition have done on one thread. The counters only rise while the thread lives. */
export interface DefinitionTraffic {
  readonly definition: string
  readonly thread: number
  readonly succeeded: number
  /** Handlers that threw, or restarts if there were more of them. */
  readonly failed: number
  /** The guards that the definition declares. */
  readonly guards?: readonly ('breaker' | 'limiter')[]
  /** Some failures since the previous call. */
  readonly failures: readonly {
    readonly path: string
    readonly code: string
    readonly message: string
    readonly sender: string | null
  }[]
}

export interface Hotspots {
  readonly traffic: readonly DefinitionTraffic[]
  /** Actors that have terminated with `restarts-exhausted` since the previous call. */
  readonly exhausted: readonly ExhaustedActor[]
  readonly actors: readonly Hotspot[]
  /** Slots of the threads that did not respond. */
  readonly silentThreads: readonly number[]
}
