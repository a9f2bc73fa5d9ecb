// Keeps a session connected: dials, reconnects with backoff, and switches to a better stream without a pause.
import { Fault } from '../../runtime/faults/fault.ts'
import { redialMs, redialMsBounds } from './backoff.ts'
import type { Alarm, Clock } from '../../runtime/contracts/clock.ts'
import type { Random } from '../../runtime/contracts/random.ts'
import type { DialTarget, PeerStream, Purpose, Transport } from '../../runtime/contracts/transport.ts'
import type { RedialBounds } from './backoff.ts'
import type { Hello } from './hello.ts'
import type { Session } from './session.ts'
import type { SessionWatcher } from './session-options.ts'
import type { SessionStream } from './session-stream.ts'

/** Timeout per attempt, regardless of the transport's own. */
export const reconnectDialMsMax = 10_000
/** The node with the higher peer id delays its dial by this much, which usually avoids a simultaneous open. */
export const headStartMsDefault = 250

export interface ReconnectorOptions {
  readonly clock: Clock
  readonly random: Random
  readonly transport: Transport
  readonly session: Session
  readonly purpose: Purpose
  /** The peer's current addresses, read for each attempt. Without any, this side does not dial. */
  target(): DialTarget | undefined
  /** Default `headStartMsDefault`. */
  readonly headStartMs?: number
  /** Default `redialMsBounds`. */
  readonly redialMs?: RedialBounds
}

export interface RenewOptions {
  /** Rejects relayed streams. */
  readonly isDirectOnly?: boolean
  /**
   * The current stream has gone silent. If it delivers data again during the dial, it is kept: a switch is itself silent
   * for a round trip, so on a slow link each switch would cause the next.
   */
  readonly isForSilence?: boolean
}

interface DialAttempt {
  readonly controller: AbortController
  readonly alarm: Alarm
  readonly isRenewal: boolean
  /** If only silence has asked for it: the session's reads at the latest request. */
  silentAtReads: number | undefined
}

/** Stops when its session ends. */
export class Reconnector {
  readonly session: Session
  readonly #options: ReconnectorOptions
  #watcher: SessionWatcher = {}
  #attempt: DialAttempt | undefined = undefined
  #alarm: Alarm | undefined = undefined
  #failures = 0
  #isOver = false

  constructor(options: ReconnectorOptions) {
    this.#options = options
    this.session = options.session
    this.session.watch({
      attached: (stream) => this.#attached(stream),
      detached: (why) => {
        this.#watcher.detached?.(why)
        this.#dialAfter(this.#headStartMs)
      },
      missed: (why) => this.#failed(why),
      refused: (code, isFinal) => {
        this.#watcher.refused?.(code, isFinal)
        if (!isFinal) this.#retry()
      },
      malformed: (reason, count) => this.#watcher.malformed?.(reason, count),
      distrusted: (count) => this.#watcher.distrusted?.(count),
      ended: (why) => {
        this.stop()
        this.#watcher.ended?.(why)
      },
    })
  }

  get isAttached(): boolean {
    return this.session.stream !== undefined
  }

  /** Consecutive failed attempts. */
  get failures(): number {
    return this.#failures
  }

  /** Sets the listener for session events. */
  watch(watcher: SessionWatcher): void {
    this.#watcher = watcher
  }

  start(): void {
    this.#dialAfter(this.#headStartMs)
  }

  /** Skips the current backoff delay, for example after the peer's addresses change. */
  retryNow(): void {
    if (this.#alarm !== undefined) this.#dialAfter(0)
  }

  /** Resumes the session on an inbound stream. */
  accept(stream: SessionStream, hello: Hello): void {
    this.session.accept(stream, hello)
  }

  /** Opens a new stream and switches to it once it is ready. On failure, keeps the current one and calls `missed`. */
  renew(options: RenewOptions = {}): void {
    const reads = options.isForSilence === true ? this.session.reads : undefined
    if (this.#attempt === undefined) void this.#dial(this.isAttached, options.isDirectOnly ?? false, reads)
    else if (this.#attempt.silentAtReads !== undefined) this.#attempt.silentAtReads = reads
  }

  /** Stops dialling but leaves the current stream open. */
  stop(): void {
    this.#isOver = true
    this.#alarm?.cancel()
    this.#alarm = undefined
    this.#endAttempt()
  }

  get #headStartMs(): number {
    const { transport, headStartMs = headStartMsDefault } = this.#options
    const peer = this.#options.target()?.peer
    return peer !== undefined && transport.peer > peer ? headStartMs : 0
  }

  #attached(stream: PeerStream): void {
    this.#failures = 0
    this.#alarm?.cancel()
    this.#alarm = undefined
    if (this.#attempt?.isRenewal === false) this.#endAttempt()
    this.#watcher.attached?.(stream)
  }

  #failed(why: Fault): void {
    this.#watcher.missed?.(why)
    this.#retry()
  }

  #retry(): void {
    if (this.isAttached || this.#isOver) return
    const { random, redialMs: bounds = redialMsBounds } = this.#options
    this.#dialAfter(redialMs(this.#failures, random, bounds))
    this.#failures++
  }

  #dialAfter(ms: number): void {
    if (this.#isOver) return
    const { clock } = this.#options
    this.#alarm?.cancel()
    const dial = (): void => {
      this.#alarm = undefined
      if (this.#attempt === undefined && !this.isAttached && !this.#isOver) void this.#dial(false, false)
    }
    if (ms > 0) this.#alarm = clock.alarm(clock.now() + ms, dial)
    else {
      this.#alarm = undefined
      clock.later(dial)
    }
  }

  async #dial(isRenewal: boolean, isDirectOnly: boolean, silentAtReads?: number): Promise<void> {
    const target = directFirst(this.#options.target(), isDirectOnly)
    if (target === undefined || this.#isOver) return
    const { clock, transport, purpose } = this.#options
    const controller = new AbortController()
    const alarm = clock.alarm(clock.now() + reconnectDialMsMax, () => controller.abort())
    const attempt: DialAttempt = { controller, alarm, isRenewal, silentAtReads }
    this.#attempt = attempt
    try {
      const stream = await transport.dial(target, purpose, controller.signal)
      this.#opened(attempt, stream, isDirectOnly)
    } catch (error) {
      const isLate = controller.signal.aborted
      if (this.#attempt === attempt) this.#endAttempt()
      if (!this.#isOver && !isLate) this.#failed(faultOf(error, target))
      else if (!this.#isOver && !this.isAttached) this.#failed(timeoutFault(target))
    }
  }

  #opened(attempt: DialAttempt, stream: PeerStream, isDirectOnly: boolean): void {
    const hasRecovered =
      this.isAttached && (attempt.silentAtReads ?? this.session.reads) !== this.session.reads
    const isWanted = this.#attempt === attempt && !hasRecovered && !attempt.controller.signal.aborted
    // The dial has completed, so it must not be aborted.
    attempt.alarm.cancel()
    if (this.#attempt === attempt) this.#attempt = undefined
    if (isWanted && !(isDirectOnly && stream.way === 'relayed')) this.session.join(stream)
    else stream.abort(new Error('the stream is not needed any more'))
  }

  #endAttempt(): void {
    const ended = this.#attempt
    this.#attempt = undefined
    ended?.alarm.cancel()
    ended?.controller.abort()
  }
}

/** Undefined if there is nothing to dial. */
function directFirst(target: DialTarget | undefined, isDirectOnly: boolean): DialTarget | undefined {
  if (target === undefined) return undefined
  const direct = target.addresses.filter((address) => !isRelayed(address))
  const relayed = isDirectOnly ? [] : target.addresses.filter(isRelayed)
  const addresses = [...direct, ...relayed]
  return addresses.length === 0 ? undefined : { peer: target.peer, addresses }
}

function isRelayed(address: string): boolean {
  return address.includes('/p2p-circuit')
}

function faultOf(error: unknown, { peer, addresses }: DialTarget): Fault {
  if (Fault.is(error)) return error
  return new Fault(
    'peer-unreachable',
    `Cannot dial ${peer ?? 'a node'} at ${addresses.join(', ')}: the transport failed`,
    {
      hint: 'Check that the node is running and reachable.',
      details: { peer, addresses },
      cause: error,
    },
  )
}

function timeoutFault({ peer, addresses }: DialTarget): Fault {
  return new Fault(
    'peer-unreachable',
    `Cannot dial ${peer ?? 'a node'} at ${addresses.join(', ')}: timed out after ${reconnectDialMsMax} ms`,
    { hint: 'Check that the node is running and reachable.', details: { peer, addresses } },
  )
}
