// Traces the messages of the actors that match a pattern, for a bounded time and at a bounded rate.
import { traced } from '../cell-flags.ts'
import { Deadline } from '../../time/timer-queue.ts'
import { Fault } from '../../faults/fault.ts'
import { unwrapped } from '../../protocol/call-message.ts'
import { descendants } from '../lookup.ts'
import type { Cell } from '../cell.ts'
import type { Envelope } from '../../protocol/envelope.ts'
import type { PathPattern } from './path-pattern.ts'

/** Traces that may run at once. */
export const tracesMax = 32
/** Steps that one trace may show. */
export const traceStepsMax = 10_000
/** How long one trace may last, in milliseconds. */
export const traceMsMax = 600_000

/** One thing that happened to a message. */
export interface TraceStep {
  readonly kind: 'sent' | 'handled'
  /** Empty for senders that are not actors. */
  readonly from: string
  readonly message: string
  readonly isAsk: boolean
  /** `handled`, `stashed`, a fault's code or a dead letter's reason. */
  readonly outcome: string
  /** The live value, which a tracer must copy before it returns. */
  readonly payload: unknown
  readonly reply?: unknown
  /** Since the handler began, including the wait for its writes. Absent if no handler ran. */
  readonly tookMs?: number
  /** What `Tracer.beginning` has returned for this message. */
  readonly before?: unknown
}

/** Its methods run in the middle of an actor's turn, so they must neither throw nor act on actors. */
export interface Tracer {
  readonly pattern: PathPattern
  /** Only messages of this name. */
  readonly message?: string | undefined
  readonly forMs: number
  /** A matching actor was created here, by a spawn, an activation or a failover. */
  created?(cell: Cell): void
  /** A handler is about to run. */
  beginning?(cell: Cell): unknown
  step(cell: Cell, step: TraceStep): void
  ended(): void
}

interface Trace {
  readonly tracer: Tracer
  readonly deadline: Deadline
  readonly handlers: WeakMap<Envelope, { readonly sinceMs: number; readonly before: unknown }>
}

/** All traces of a runtime. An actor that is not traced pays two bit tests for each message. */
export class Traces {
  readonly #running = new Set<Trace>()

  get count(): number {
    return this.#running.size
  }

  /**
   * Starts a trace of the matching actors below the guardian, and of those that come later.
   * @returns the function that stops it, and the actors that match now
   * @throws {Fault} `traces-full` `trace-invalid`
   */
  start(guardian: Cell, tracer: Tracer): { readonly stop: () => void; readonly cells: readonly Cell[] } {
    this.#check(tracer)
    const { timers, clock } = guardian.host
    const stop = (): void => {
      if (!this.#running.delete(trace)) return
      timers.remove(trace.deadline)
      tracer.ended()
    }
    const trace: Trace = { tracer, deadline: new Deadline(stop), handlers: new WeakMap() }
    this.#running.add(trace)
    const cells = [...matching(guardian, tracer.pattern)]
    for (const cell of cells) cell.flags |= traced
    timers.add(trace.deadline, clock.now() + tracer.forMs)
    return { stop, cells }
  }

  /** Call for each new cell. @param hasMoved it continues an actor of another runtime */
  adopt(cell: Cell, hasMoved: boolean): void {
    if (this.#running.size === 0) return
    for (const { tracer } of this.#of(cell)) {
      cell.flags |= traced
      if (!hasMoved) tracer.created?.(cell)
    }
  }

  sent(cell: Cell, envelope: Envelope): void {
    for (const { tracer } of this.#of(cell, envelope))
      tracer.step(cell, { kind: 'sent', outcome: '', ...factsOf(envelope) })
  }

  began(cell: Cell, envelope: Envelope): void {
    for (const { tracer, handlers } of this.#of(cell, envelope))
      handlers.set(envelope, { before: tracer.beginning?.(cell), sinceMs: cell.host.clock.now() })
  }

  handled(cell: Cell, envelope: Envelope, outcome: string, reply?: unknown): void {
    for (const { tracer, handlers } of this.#of(cell, envelope)) {
      const began = handlers.get(envelope)
      handlers.delete(envelope)
      const handler = began && { tookMs: cell.host.clock.now() - began.sinceMs, before: began.before }
      tracer.step(cell, { kind: 'handled', outcome, reply, ...factsOf(envelope), ...handler })
    }
  }

  /** A cell loses its flag at its first message after its last trace has ended. */
  #of(cell: Cell, envelope?: Envelope): Trace[] {
    const { path } = cell
    const traces = [...this.#running].filter(({ tracer }) => tracer.pattern.matches(path))
    if (traces.length === 0) cell.flags &= ~traced
    if (envelope === undefined) return traces
    const { name } = unwrapped(envelope)
    return traces.filter(({ tracer }) => (tracer.message ?? name) === name)
  }

  #check({ pattern, forMs }: Tracer): void {
    const attempt = `Cannot trace "${pattern.text}"`
    if (this.#running.size >= tracesMax)
      throw new Fault('traces-full', `${attempt}: ${this.#running.size} of ${tracesMax} traces run`, {
        hint: 'Wait for one to end.',
      })
    if (!(forMs >= 1 && forMs <= traceMsMax))
      throw new Fault('trace-invalid', `${attempt}: ${forMs} ms are out of bounds`, {
        hint: `Ask for 1 to ${traceMsMax} ms.`,
      })
  }
}

function factsOf(envelope: Envelope): Pick<TraceStep, 'from' | 'message' | 'payload' | 'isAsk'> {
  const { name, payload } = unwrapped(envelope)
  return { from: envelope.from?.path ?? '', message: name, payload, isAsk: envelope.origin?.isAsk === true }
}

function* matching(guardian: Cell, pattern: PathPattern): Generator<Cell> {
  if (pattern.isLiteral) {
    const cell = guardian.host.cellAt(pattern.text)
    if (cell !== undefined) yield cell
    return
  }
  for (let root = guardian.firstChild; root !== undefined; root = root.next) {
    if (!pattern.mayMatchWithin(root.path)) continue
    for (const cell of [root, ...descendants(root)]) if (pattern.matches(cell.path)) yield cell
  }
}
