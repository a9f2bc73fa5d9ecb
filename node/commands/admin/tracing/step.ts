// The records of the command `trace`, and what a thread or node is asked to trace.
import type { Plain } from '../../../platform/json/plain.ts'
import type { Placed } from '../../framework/dispatch/location.ts'

/** The lifecycle events that a trace shows between the messages. */
export const tracedEvents = [
  'failed',
  'halted',
  'restarted',
  'stopped',
  'killed',
  'suspended',
  'resumed',
] as const

export interface StateChange {
  /** Property names joined by dots; empty for the whole state. */
  readonly path: string
  readonly from?: Plain
  readonly to?: Plain
}

export interface Step extends Placed {
  readonly at: string
  /**
   * `sent` and `handled` are about a message. `created` is a spawn, an activation or a failover.
   * `moved` comes from where a move ends. `missed` says that steps are missing, and `ended` that the trace has exceeded its rate.
   */
  readonly kind: 'sent' | 'handled' | 'created' | 'moved' | (typeof tracedEvents)[number] | 'missed' | 'ended'
  /** The sending actor's path; empty for others. */
  readonly from: string
  /** Empty in a notice about the whole trace. */
  readonly path: string
  readonly message: string
  readonly isAsk: boolean
  /** Of a message: `handled`, `stashed`, a fault's code or the reason of a dead letter. Otherwise an explanation. */
  readonly outcome: string
  readonly tookMs?: number
  readonly payload?: Plain
  readonly reply?: Plain
  readonly changes?: readonly StateChange[]
  /** The values were asked for, but are confidential or denied to the caller. */
  readonly isHidden?: true
}

export interface TraceRequest {
  readonly pattern: string
  readonly message: string | undefined
  readonly payloads: boolean
  readonly state: boolean
  /** Messages per second. */
  readonly rate: number
  readonly forMs: number
  /** The trace began before this thread or node was part of it. */
  readonly isLate: boolean
}

export function notice(at: string, kind: Step['kind'], outcome: string, path: string = ''): Step {
  return { at, kind, from: '', path, message: '', isAsk: false, outcome }
}

export function isMessageStep({ kind }: Step): boolean {
  return kind === 'sent' || kind === 'handled'
}

/** Counts steps in windows of a second. A message has two steps, so a rate allows twice as many. */
export class RateLimit {
  readonly #rate: number
  #second = -1
  #steps = 0

  constructor(rate: number) {
    this.#rate = rate
  }

  /** @returns the trace's last record if this step exceeds the rate */
  count({ at, kind }: Pick<Step, 'at' | 'kind'>): Step | undefined {
    if (kind === 'ended') return undefined
    const second = Math.floor(Date.parse(at) / 1_000)
    if (second > this.#second) [this.#second, this.#steps] = [second, 0]
    if (++this.#steps <= 2 * this.#rate) return undefined
    return notice(at, 'ended', `more than ${this.#rate} messages a second; narrow the trace, or raise --rate`)
  }
}
