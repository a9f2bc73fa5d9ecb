// The kernel's interface to an entity's connections and transient state, which node/features/rooms implements.
import type { Fault } from '../faults/fault.ts'
import type { SharedObjects } from '../contracts/commit.ts'
import type { RoomSelf } from '../definitions/connections.ts'
import type { Message } from '../protocol/call-message.ts'
import type { Envelope } from '../protocol/envelope.ts'
import type { DurableTimer } from './delivery-state.ts'

/** Transient state on its way to another thread or node. */
export interface CarriedTransient {
  /** Of the definition. */
  readonly version: number
  /** A digest of the handlers that built it. */
  readonly code?: string
  readonly data: unknown
  readonly shared?: SharedObjects | undefined
  /** The attributes that are not stored, by connection. */
  readonly attributes?: ReadonlyMap<string, Readonly<Record<string, unknown>>>
}

export interface RoomContext extends Omit<RoomSelf, 'connection'> {
  /** Its resources may hold the sessions of open sockets, so it must not passivate. */
  readonly holdsSessions: boolean
  /** Its views are computed in this thread. */
  readonly isWatched: boolean
  /** @throws {Fault} `access-denied` */
  requireSeat(caller: string | undefined): void
  /** The open message has called `forget`, and is about to commit. */
  forget(): void
  /** Answers the requests that need not wait for the running handler. */
  serveUrgent(): void
  /** A handler has met a bug. Returns what to do about it. */
  failed(envelope: Envelope, fault: Fault): 'log' | 'ignore' | 'restart'
  /** After a recovery and before `start`: gets its callers' attributes, if they have any. Never rejects. */
  fetchAttributes(): Promise<void> | undefined
  /** The entity begins to run here: after a recovery, a move, or a move that was given up. */
  start(): void
  /** It no longer runs here. Calling this again does nothing. */
  stop(): void
  /** The next `stop` is a passivation, after which nobody needs to activate the entity. */
  willPassivate(): void
  /** Handles `roomName`, and returns the app's message that it stands for. */
  take(envelope: Envelope): Envelope | 'taken'
  /** The same for a due timer of a connection. */
  takeTimer(timer: DurableTimer, withReceipt: () => Envelope): Envelope | 'taken'
  /** A message has ended. If it has committed, this call precedes its outputs. */
  ended(committed: Envelope | undefined): void
  /** A record that changes timers has become durable. */
  timersChanged(): void
  carryTransient(): CarriedTransient | undefined
  adoptTransient(carried: CarriedTransient): void
  /** The message that takes the transient state to a shard's new owner. */
  handover(): Message | undefined
}
