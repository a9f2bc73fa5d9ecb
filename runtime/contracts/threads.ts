// Interface for worker threads. node/ has the real ones and the test kit simulates them on one thread.
import type { Host } from '../cell/cell.ts'
import type { Fault } from '../faults/fault.ts'
import type { Wire } from './wire.ts'

/** Serializable startup options of a thread. */
export interface ThreadRequest {
  /** Never reused within a node run; the main thread is 0. */
  readonly id: number
  /** The node's name. */
  readonly name: string
  /** Modules whose definitions it hosts, as file URLs. */
  readonly load: readonly string[]
  /** The configuration and data folder of each app. */
  readonly appSettings?: Readonly<Record<string, unknown>>
  /** The lowest level of the log records that it sends to the main thread; default `silent`. */
  readonly logLevel?: 'debug' | 'info' | 'warn' | 'error' | 'silent' | undefined
  readonly strict: boolean
  readonly latencies?: boolean | undefined
  /** Whether the main thread hosts a journal. */
  readonly journal: boolean
  /** Shared memory holding the commit flags of moves. */
  readonly decisions: Int32Array
  /** Shared memory holding the service's `IdSecret`. */
  readonly idSecret?: Uint8Array | undefined
  /** Shared memory holding the phase of `HeldWork`. */
  readonly heldWork?: Int32Array | undefined
  /** Shared memory holding the lease expiry; absent if no lease applies. */
  readonly lease?: Int32Array
  /** Limit on live heap plus buffers. Exceeding it terminates the thread. */
  readonly heapMiBMax: number
}

/** How busy a thread has been since its start, readable while it is blocked. */
export interface ThreadUsage {
  /** Total time spent waiting for a core, where the system reports it. */
  readonly starvedMs?: number
  /** Whether it is compiling TypeScript, which may take as long as its start. */
  readonly isCompiling?: boolean
  /** Event-loop idle time. */
  readonly idleMs: number
  /** Event-loop active time. */
  readonly activeMs: number
  /** Rises with each turn of its event loop that did something; wraps at 2^31. */
  readonly turns: number
}

/** Callbacks must not throw. */
export interface ThreadListener {
  /** The final callback: `thread-crashed`, `thread-exited`, `thread-memory-full` or `thread-terminated`. */
  lost(why: Fault): void
}

/** A thread as seen from the main thread. */
export interface Thread {
  readonly id: number
  /** Between the main thread and this one. */
  readonly wire: Wire
  /** Connects two workers with a wire. */
  connect(other: Thread): void
  usage(): ThreadUsage
  /** The actor whose code is running, or its path, if that can be found out. Meant for a stalled thread. */
  runningActor?(): Promise<Culprit | string | undefined>
  /** Whether a debugger holds the thread at a breakpoint. */
  isPaused?(): Promise<boolean>
  /** Terminates the thread and resolves when it has exited; `lost` reports `thread-terminated`. */
  terminate(): Promise<void>
}

export interface Threads {
  /** Cores that threads may use, at least 1. */
  readonly cores: number
  /** Starts a thread. Messages are buffered until it is ready. */
  start(request: ThreadRequest, listener: ThreadListener): Thread
}

/** A worker's view of its own thread. */
export interface ThreadInside {
  readonly request: ThreadRequest
  /** To the main thread. */
  readonly wire: Wire
  /** How far the main thread's clock is ahead of this thread's, in milliseconds. */
  readonly aheadMs: number
  /** Called for each existing and future wire to another thread. */
  onConnect(connected: (id: number, wire: Wire) => void): void
  /** Called once the thread's kernel exists, so that stray errors can be traced to its actors. */
  hosting?(host: Host): void
  /** Increments `turns` as a heartbeat. Cheap, but not meant for every message. */
  turn(): void
}

/** The code that has ended a thread. */
export interface Culprit {
  readonly actor: string
  /** For a reliable message or a durable timer: its handler, and the id of its receipt. */
  readonly handler?: string
  readonly work?: string
  /** Such as `model.ts:41`. */
  readonly line?: string | undefined
}
