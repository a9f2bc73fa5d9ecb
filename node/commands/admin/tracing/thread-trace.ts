// Traces the matching actors of one thread.
import { PathPattern } from '../../../../runtime/cell/diagnostics/path-pattern.ts'
import { plain, shownBounds } from '../../../platform/json/plain.ts'
import { Feed } from '../../framework/dispatch/feed.ts'
import { eventView } from '../../framework/format/event-view.ts'
import { clockText } from '../../framework/timestamps.ts'
import { subscribeToEvents } from '../probes/event-subscription.ts'
import { stateChanges } from './state-changes.ts'
import { notice, RateLimit, tracedEvents } from './step.ts'
import type { Cell } from '../../../../runtime/cell/cell.ts'
import type { LifecycleEvent } from '../../../../runtime/cell/diagnostics/event-log.ts'
import type { TraceStep } from '../../../../runtime/cell/diagnostics/trace.ts'
import type { Plain } from '../../../platform/json/plain.ts'
import type { ThreadContext } from '../../framework/context.ts'
import type { StreamQuery } from '../../framework/dispatch/open-sources.ts'
import type { Step, TraceRequest } from './step.ts'

/** Members of a payload or a reply that a trace shows. */
export const traceValuesMax = 200
/** Characters of a text that a trace shows. */
export const traceTextMax = 200
const valueBounds = { depthMax: shownBounds.depthMax, nodesMax: traceValuesMax, textMax: traceTextMax }
const stateBounds = { ...valueBounds, nodesMax: shownBounds.nodesMax }

export interface ThreadTraceRequest extends TraceRequest {
  /** The definitions whose actors, and their descendants, show no values. */
  readonly confidential: readonly string[]
}

export const threadTrace: StreamQuery<ThreadTraceRequest, Step> = {
  name: 'trace-steps',
  run: (local, request, { signal }) => new ThreadTrace(local, request).start(signal),
}

class ThreadTrace {
  readonly #local: ThreadContext
  readonly #request: ThreadTraceRequest
  readonly #pattern: PathPattern
  readonly #limit: RateLimit
  readonly #feed = new Feed<Step>(() => this.#stop?.())
  #stop: (() => void) | undefined

  constructor(local: ThreadContext, request: ThreadTraceRequest) {
    this.#local = local
    this.#request = request
    this.#pattern = new PathPattern(request.pattern)
    this.#limit = new RateLimit(request.rate)
  }

  /** @throws {Fault} `traces-full` `followers-full` */
  start(signal: AbortSignal): Feed<Step> {
    const { traces, guardian } = this.#local.runtime
    const { message, forMs, state, isLate } = this.#request
    using starting = new DisposableStack()
    starting.defer(subscribeToEvents(this.#local, 'trace', (event) => this.#event(event)))
    const { stop, cells } = traces.start(guardian, {
      pattern: this.#pattern,
      message,
      forMs,
      created: ({ path }) => this.#addLifecycle(notice(this.#now, 'created', '', path)),
      beginning: (cell) =>
        state && !this.#isConfidential(cell) ? plain(cell.state, stateBounds) : undefined,
      step: (cell, step) => this.#add(this.#stepOf(cell, step)),
      ended: () => running.dispose(),
    })
    this.#stop = stop
    signal.addEventListener('abort', stop, { once: true })
    starting.defer(() => signal.removeEventListener('abort', stop))
    starting.defer(() => this.#feed.end())
    const running = starting.move()
    if (signal.aborted) stop()
    for (const { path } of isLate ? cells : [])
      this.#addLifecycle(
        notice(this.#now, 'missed', 'it ran here before the trace had reached this thread', path),
      )
    return this.#feed
  }

  get #now(): string {
    return clockText(this.#local, this.#local.runtime.host.clock.now())
  }

  #add(step: Step): void {
    const last = this.#limit.count(step)
    this.#feed.push(last ?? step)
    if (last !== undefined) this.#stop?.()
  }

  /** Among many actors, a trace of one message would otherwise drown in their starts. */
  #addLifecycle(step: Step): void {
    const isNoise = step.kind === 'created' && this.#request.message !== undefined && !this.#pattern.isLiteral
    if (!isNoise) this.#add(step)
  }

  #event(event: LifecycleEvent): void {
    const kind = endsMove(event) ? 'moved' : tracedEvents.find((one) => one === event.kind)
    if (kind === undefined) return
    const { path } = event.subject
    // Only a root reports a move, and its descendants go with it.
    if (!(kind === 'moved' ? this.#pattern.mayMatchWithin(path) : this.#pattern.matches(path))) return
    this.#addLifecycle(
      notice(this.#now, kind, eventView(this.#local, event).text.slice(0, traceTextMax), path),
    )
  }

  #stepOf(cell: Cell, { payload, reply, before, tookMs, ...facts }: TraceStep): Step {
    const { payloads, state } = this.#request
    const took = tookMs !== undefined && { tookMs: Math.round(tookMs * 1_000) / 1_000 }
    const step: Step = { at: this.#now, path: cell.path, ...facts, ...took }
    if (!payloads && !state) return step
    if (this.#isConfidential(cell)) return { ...step, isHidden: true }
    const [shownPayload, shownReply] = payloads
      ? [plain(payload, valueBounds), plain(reply, valueBounds)]
      : []
    const hasRun = state && tookMs !== undefined
    return {
      ...step,
      ...(shownPayload !== undefined && { payload: shownPayload }),
      ...(shownReply !== undefined && facts.isAsk && { reply: shownReply }),
      ...(hasRun && { changes: stateChanges(before as Plain | undefined, plain(cell.state, stateBounds)) }),
    }
  }

  #isConfidential(cell: Cell | undefined): boolean {
    for (; cell !== undefined; cell = cell.parent)
      if (this.#request.confidential.includes(cell.definition.name)) return true
    return false
  }
}

/** A move between nodes passes through both main threads. A stranded root has not got beyond the second. */
function endsMove({ kind, detail }: LifecycleEvent): boolean {
  return kind === 'stranded' || (kind === 'moved-here' && detail !== undefined)
}
