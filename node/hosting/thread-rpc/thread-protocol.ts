// The RPC protocol between the threads of a node.
import type { NodeRequest } from '../../../runtime/contracts/node-services.ts'
import type { Exit } from '../../../runtime/protocol/exit.ts'
import type { RemoteChild } from '../../../runtime/contracts/remote-spawner.ts'
import type { Fault, FaultRecord } from '../../../runtime/faults/fault.ts'
import type { Claim, JournalHead, WakeTime } from '../../../runtime/contracts/journal.ts'
import type { Captured } from '../../../runtime/migration/captured.ts'
import type { Home } from '../../../transports/link/record.ts'
import type { CarriedAsk } from '../../../transports/routing/visitor.ts'
import type { EndedVisits } from '../visits/visit-protocol.ts'
import type { CommandRequest } from './command-protocol.ts'
import type { DeadReason } from '../../../runtime/messaging/dead-letters.ts'
import type { ActivationStats } from '../entities/entity-view.ts'
import type { ThreadCounters } from '../threads/message-counters.ts'
import type { RecordBatch } from './journal/record-batch.ts'
import type { ThreadLoad } from '../thread-placement/root-load.ts'
import type { RootSpawnRequest } from '../directory/spawn-request.ts'
import type { PauseRequests } from '../shard-handoff/shard-pause.ts'
import type { UnfinishedWorkQuery } from '../threads/unfinished-work.ts'
import type { HandoffMessage } from '../shard-handoff/handoff-message.ts'
import type { ShardSelection } from '../shard-handoff/handoff-mail.ts'
import type { PreflightReport } from '../root-moves/preflight.ts'
import type { UnavailableUnits } from './unavailable.ts'
import type { RemoteWatcher } from '../death-watch/watch-table.ts'
import type { DecisionsAnswer, DecisionsRequest } from '../../../runtime/durable/transaction/decisions.ts'

export interface ThreadMoveRequest {
  /** The source home. */
  readonly home: Home
  readonly target: number
  /** Index of the commit flag. */
  readonly slot: number
  readonly number: number
  /** How long to wait for running handlers before aborting. */
  readonly deadlineMs: number
  /** The target is an intermediate stop: the root stays paused there. */
  readonly isPassing?: boolean | undefined
  /** Where an operator sees the root come from. Undefined for a step of a longer move that is not its last. */
  readonly from?: string | undefined
  /** Entities only: idle time before passivation. */
  readonly idleMs?: number | undefined
  /** Entities only: it may passivate before `idleMs` if it is used only once. */
  readonly leavesEarly?: boolean | undefined
}

/** The result of a move, measured at the source. */
export interface MoveOutcome {
  readonly actors: number
  /** From the start of quiescing until the target's acknowledgement. */
  readonly pausedMs: number
}

/** An entity's home, or why it has none. */
export type EntityLookup = Home | { readonly reason: DeadReason; readonly failure: FaultRecord | null } | null

/** A journal claim with the first page of records. */
export interface JournalRecovery extends Claim {
  /** Null if there are no records. */
  readonly page: RecordBatch | null
  readonly isAll: boolean
}

/** Lets the calling worker start an entity, and has what a durable one would request first. */
export interface EntityStart extends Pick<RootSpawnRequest, 'version' | 'epoch' | 'idleMs' | 'leavesEarly'> {
  readonly recovery: JournalRecovery | Fault | null
}

/** `busy` if a root has something to finish; otherwise the number of messages that it has accepted. */
export type RootActivity = 'busy' | number

/** Request and response types by method. */
export interface ThreadCalls extends JournalCalls {
  /** A handler's call to the node API. */
  'node-request': {
    readonly input: NodeRequest
    readonly answer: object | string | number | boolean | null | undefined
  }
  /** Spawns a root; responds when its start has finished. */
  spawn: { readonly input: RootSpawnRequest; readonly answer: null }
  /** Moves a root away; responds on commit or abort. */
  leave: { readonly input: ThreadMoveRequest; readonly answer: MoveOutcome }
  /** Runs the preflight check for a move. */
  survey: {
    readonly input: { readonly path: string; readonly isWeighed: boolean }
    readonly answer: PreflightReport
  }
  /** Restores a moved root; success means that the move committed. */
  arrive: {
    readonly input: { readonly order: ThreadMoveRequest; readonly captured: Captured }
    readonly answer: null
  }
  /** Imports a module. */
  load: { readonly input: string; readonly answer: string[] }
  /** Adds the settings of apps that were loaded after the thread started. */
  'app-settings': { readonly input: Readonly<Record<string, unknown>>; readonly answer: null }
  /** Replaces the list of roots and shards whose records are unavailable. */
  unavailable: { readonly input: UnavailableUnits; readonly answer: null }
  /** See `stopInOrder`. */
  'begin-stop': { readonly input: null; readonly answer: null }
  'root-activity': { readonly input: readonly string[]; readonly answer: RootActivity[] }
  'stop-roots': { readonly input: readonly string[]; readonly answer: null }
  /** Ends all actors. */
  stop: { readonly input: null; readonly answer: null }
  /** See `Decisions.answer`. */
  decisions: { readonly input: DecisionsRequest; readonly answer: DecisionsAnswer }
  /** Liveness probe. */
  ping: { readonly input: null; readonly answer: null }
  /** Main thread only: spawns a root on another node. */
  'start-far': {
    readonly input: { readonly child: RemoteChild; readonly owner: string }
    readonly answer: null
  }
  /** Main thread only: resolves a path. */
  resolve: { readonly input: string; readonly answer: Home | null }
  /** Main thread only: activates an entity. */
  awaken: {
    readonly input: { readonly path: string; readonly waitMs: number }
    /** `threads` are the workers that its type hashes to. */
    readonly answer: { readonly found: EntityLookup | EntityStart; readonly threads: readonly number[] }
  }
  /** Main thread only: stores the records of visits, and answers like `journal-append`. */
  'end-visits': { readonly input: EndedVisits; readonly answer: JournalCalls['journal-append']['answer'] }
  /** Workers only: finds or activates an entity that hashes to this thread. */
  locate: { readonly input: string; readonly answer: EntityLookup }
  /** Passivates idle entities of one or any definition; returns the count. */
  evict: { readonly input: { readonly name: string | null; readonly count: number }; readonly answer: number }
  /** See `ShardPause`. */
  'find-busy-shards': { readonly input: PauseRequests; readonly answer: number[] }
  'find-hung-shards': { readonly input: PauseRequests; readonly answer: number[] }
  'pause-shards': { readonly input: PauseRequests; readonly answer: number[] }
  'finish-pause': { readonly input: readonly number[]; readonly answer: null }
  'unfinished-work': { readonly input: UnfinishedWorkQuery; readonly answer: string[] }
  /** Passivates the eligible entities of these shards. */
  'passivate-shards': { readonly input: Omit<ShardSelection, 'types'>; readonly answer: null }
  /** Hands the undelivered messages of these shards' former entities to the main thread. */
  'collect-sent': { readonly input: ShardSelection; readonly answer: null }
  /** Stores a message that follows an entity through a shard handoff. */
  'handoff-mail': { readonly input: HandoffMessage; readonly answer: null }
  /** Reports active entities by type. */
  'activation-stats': { readonly input: null; readonly answer: readonly ActivationStats[] }
  /** Runs an admin command on this thread; returns JSON text. */
  verb: { readonly input: CommandRequest; readonly answer: string }
  /** Returns the message counters. */
  books: { readonly input: null; readonly answer: ThreadCounters }
  /** Estimates the memory that the thread's actors hold. */
  'actor-bytes': { readonly input: null; readonly answer: number }
  /** Returns the load per root. */
  shares: { readonly input: null; readonly answer: ThreadLoad }
}

/** Methods served by `JournalServer`; see `Journal`. */
interface JournalCalls {
  /** Appends in order. Returns a fault or null per record, or null if all are durable. */
  'journal-append': { readonly input: RecordBatch; readonly answer: readonly (Fault | null)[] | null }
  'journal-recover': {
    readonly input: { readonly id: string; readonly epoch: number | null }
    readonly answer: JournalRecovery
  }
  /** Reads one page from `fromSeq`, omitting the first `skip` records. */
  'journal-read': {
    readonly input: {
      readonly id: string
      readonly fromSeq: number
      readonly skip: number
      readonly countMax: number
    }
    readonly answer: RecordBatch
  }
  'journal-find': {
    readonly input: { readonly id: string; readonly tag: string }
    readonly answer: RecordBatch | null
  }
  'journal-feed': {
    readonly input: {
      readonly from: number
      readonly countMax: number
      readonly tags: readonly string[] | null
    }
    readonly answer: { readonly page: RecordBatch; readonly next: number }
  }
  'journal-head': { readonly input: { readonly id: string }; readonly answer: JournalHead | null }
  'journal-heads': {
    readonly input: { readonly after: string | null; readonly countMax: number }
    readonly answer: readonly JournalHead[]
  }
  /** Answers when the permit is granted. The same number with 0 bytes ends it. */
  'journal-permit': { input: { readonly number: number; readonly bytes: number }; answer: null }
  'journal-wakes': {
    readonly input: {
      readonly untilMs: number
      readonly countMax: number
      readonly after?: WakeTime | undefined
    }
    readonly answer: readonly WakeTime[]
  }
}

/** One-way messages by method. */
export interface ThreadNotifications {
  /** The worker's startup result. */
  ready: { readonly fault: FaultRecord | null }
  /** Roots below an entity's path have got or lost a home in the cluster. */
  'nested-roots': { readonly paths: readonly string[]; readonly exist: boolean }
  /** Starts an entity on a worker, and gives it the ask if there is one. */
  visit: readonly [path: string, start: EntityStart, ask: CarriedAsk | null]
  /** A root can receive messages. */
  placed: string
  /** A moving root no longer accepts messages. */
  captured: Home
  /** A root has ended. */
  gone: { readonly home: Home; readonly exit: Exit }
  watch: { readonly path: string; readonly watcher: RemoteWatcher }
  unwatch: { readonly path: string; readonly watcher: RemoteWatcher }
  /** Requests an exit report. Between nodes, `id` identifies the request and `claim` the incarnation. */
  observe: { readonly path: string; readonly id: number; readonly claim?: number | undefined }
  /** The entity has no remote watchers left and may passivate. */
  unobserve: string
  /** An observed actor has ended. Echoes the request's `id`; does not apply to later claims of the name. */
  ended: {
    readonly path: string
    readonly exit: Exit
    readonly id?: number
    readonly claim?: number | undefined
  }
  /** Delivers an exit to a watching actor. */
  hear: { readonly watcher: string; readonly path: string; readonly exit: Exit }
  /** Asks the main thread to route an exit to a watching actor. */
  'tell-end': { readonly watcher: string; readonly path: string; readonly exit: Exit }
  /** Delivers an exit to a watch callback. */
  heard: { readonly id: number; readonly exit: Exit }
  /** Stops an entity between messages and hands its mailbox to the main thread. */
  'hand-off': string
  /** A thread was lost. */
  lost: number
  /** Main thread only: releases a journal claim. */
  'journal-release': { readonly id: string; readonly epoch: number }
}
