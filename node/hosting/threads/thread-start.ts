// A worker's startup data and its `postMessage` protocol.
import type { EntityPresence } from '../entities/active-entities.ts'
import type { Culprit, ThreadRequest } from '../../../runtime/contracts/threads.ts'
import type { ThreadWireEnd } from '../../../transports/thread/thread-wire-ends.ts'

/** Given to the worker at its start. */
export interface ThreadStart {
  readonly request: ThreadRequest
  /** The private channel for the messages below. */
  readonly port: ThreadWireEnd['port']
  /** The worker's end of the wire to the main thread. */
  readonly end: ThreadWireEnd
  /** How long its wires spin before sleeping. */
  readonly spinMs: number
  /** The main thread's `SystemClock.originMs`. */
  readonly originMs: number
  /** Shared counter that the worker increments on each turn. */
  readonly turns: Int32Array
  /** The module whose `runThread` it runs, as a file URL; undefined for the node's own. */
  readonly body: string | undefined
}

/** Asks a worker to passivate this share of its entities and collect garbage. */
export interface ThreadCollectionRequest {
  readonly share: number
}

/** What a thread holds after a collection. */
export interface ThreadCollection {
  readonly leftMiB: number
  readonly entities: EntityPresence
}

/** Posted by an exiting worker: the actor whose code ended it. */
export interface ThreadCulprit {
  readonly culprit: Culprit
}

/** Posted by a worker: a child process that is a resource has started or exited. */
export interface ThreadProgram {
  readonly pid: number
  readonly isRunning: boolean
}

/** Posted to the worker: a wire to another thread. */
export interface ThreadConnection {
  readonly id: number
  readonly end: ThreadWireEnd
}
