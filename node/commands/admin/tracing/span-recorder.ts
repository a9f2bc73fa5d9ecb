// Records a span per handled message in one thread, and propagates the trace in W3C format through metadata.
import { randomBytes } from 'node:crypto'
import { describeThrown } from '../../../../runtime/faults/thrown.ts'
import { Fault } from '../../../../runtime/faults/fault.ts'
import { parseTraceParent } from './trace-context.ts'
import { bugIn } from './span-bug.ts'
import type { SpanBug } from './span-bug.ts'
import type { WorkSpan } from '../../../features/workflows/steps/step-report.ts'
import type { InterceptedCall, Interceptor } from '../../../../runtime/definitions/actor.ts'
import type { Runtime } from '../../../../runtime/runtime.ts'

/** Spans that a thread buffers between two collections. Further ones are dropped and counted. */
const bufferedSpansMax = 4_096

export interface MessageSpan {
  readonly traceId: string
  readonly id: string
  /** Empty for the first span of a trace. */
  readonly parentId: string
  readonly traceState?: string | undefined
  readonly node: string
  /** Empty if the sender is not an actor. */
  readonly from: string
  readonly to: string
  readonly definition: string
  readonly message: string
  /** Milliseconds since the epoch. */
  readonly startMs: number
  readonly tookMs: number
  /** The fault's code or the error's name; empty on success. */
  readonly error: string
  /** Only in a span for export. */
  readonly bug?: SpanBug
}

export interface Sampling {
  /** The metadata key that carries the trace. */
  readonly key: string
  /** Only traces whose id begins with this are started and followed. */
  readonly prefix: string
  /** The share of untraced messages that start a trace. */
  readonly ratio: number
  /** Definitions whose messages start no trace unless they have a caller. */
  readonly quiet?: readonly string[]
  /** Starts traces only at this actor, and only this many. */
  readonly only?: { readonly actor: string; readonly count: number }
}

export interface SpanBatch {
  readonly spans: readonly MessageSpan[]
  readonly dropped: number
}

type Next = Parameters<Interceptor>[1]

export class SpanRecorder {
  sampling: Sampling
  readonly #runtime: Runtime
  /** Passed on by unsampled messages, so that no trace starts in the middle of a request. */
  readonly #unsampled = `00-${randomHex(32)}-${randomHex(16)}-00`
  readonly #spans: MessageSpan[] = []
  #dropped = 0
  #started = 0

  constructor(runtime: Runtime, sampling: Sampling) {
    this.#runtime = runtime
    this.sampling = sampling
  }

  readonly intercept: Interceptor = (call, next) => {
    const { key, prefix, ratio, only } = this.sampling
    const parent = parseTraceParent(call.metadata[key])
    if (parent?.traceId.startsWith(prefix) === true)
      return parent.isSampled ? this.#record(call, next, parent.traceId, parent.parentId) : next()
    if (only !== undefined && (this.#started >= only.count || call.self.path !== only.actor)) return next()
    const isQuiet =
      this.sampling.quiet?.includes(this.#runtime.cellAt(call.self.path)?.definition.name ?? '') === true &&
      call.metadata['caller'] === undefined
    if (isQuiet || Math.random() >= ratio) return next({ metadata: { [key]: this.#unsampled } })
    this.#started++
    return this.#record(call, next, prefix + randomHex(32 - prefix.length), '')
  }

  add(span: MessageSpan): void {
    if (this.#spans.length >= bufferedSpansMax) this.#dropped++
    else this.#spans.push(span)
  }

  addWork({ node, path, name, tookMs, error, fault, metadata }: WorkSpan): void {
    const parent = parseTraceParent(metadata?.[this.sampling.key])
    if (node !== this.#runtime.host.name || parent?.isSampled !== true) return
    const { traceId, parentId } = parent
    if (!traceId.startsWith(this.sampling.prefix)) return
    const definition = path.split('/', 1).join('')
    this.add({
      traceId,
      id: randomHex(16),
      parentId,
      node,
      from: path,
      to: path,
      definition,
      message: name,
      startMs: preciseNow() - tookMs,
      tookMs,
      error,
      ...this.#bugOf(fault),
    })
  }

  #bugOf(thrown: unknown): Pick<MessageSpan, 'bug'> | undefined {
    const bug = this.sampling.prefix === '' ? bugIn(thrown) : undefined
    return bug && { bug }
  }

  take(): SpanBatch {
    const dropped = this.#dropped
    this.#dropped = 0
    return { spans: this.#spans.splice(0), dropped }
  }

  #record(
    { self: { path: to }, name: message, sender: from = '', metadata }: InterceptedCall,
    next: Next,
    traceId: string,
    parentId: string,
  ): unknown {
    const id = randomHex(16)
    const node = this.#runtime.host.name
    const definition = this.#runtime.cellAt(to)?.definition.name ?? ''
    const traceState = metadata['tracestate']
    const startMs = preciseNow()
    const end = (error: string, thrown?: unknown): void => {
      this.add({
        traceId,
        id,
        parentId,
        ...(traceState !== undefined && { traceState }),
        node,
        from,
        to,
        definition,
        message,
        startMs,
        tookMs: preciseNow() - startMs,
        error,
        ...this.#bugOf(thrown),
      })
    }
    const fail = (error: unknown): void =>
      end(Fault.is(error) ? error.code : describeThrown(error).name, error)
    try {
      const reply = next({ metadata: { [this.sampling.key]: `00-${traceId}-${id}-01` } })
      if (reply instanceof Promise) reply.then(() => end(''), fail)
      else end('')
      return reply
    } catch (error) {
      fail(error)
      throw error
    }
  }
}

export function randomHex(digits: number): string {
  return randomBytes(digits / 2).toString('hex')
}

export function preciseNow(): number {
  return performance.timeOrigin + performance.now()
}
