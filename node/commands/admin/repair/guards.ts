// Applies circuit breakers and concurrency limits to the actors of a thread, through an interceptor that exists only meanwhile.
import { isThenable } from '../../../../runtime/base/thenable.ts'
import { gather } from '../../framework/dispatch/gather.ts'
import { CircuitBreaker } from './circuit-breaker.ts'
import { ConcurrencyLimiter } from './concurrency-limiter.ts'
import type { InterceptedCall } from '../../../../runtime/definitions/actor.ts'
import type { Cell } from '../../../../runtime/cell/cell.ts'
import type { CommandNode, ThreadContext } from '../../framework/context.ts'
import type { Probe } from '../../framework/dispatch/probe.ts'

const tickMs = 100

export interface Guard {
  /** A `breaker` refuses asks with `circuit-open` while their handler keeps failing. A `limiter` delays handlers. */
  readonly kind: 'breaker' | 'limiter'
  readonly definition: string
  /** The fault that opens a breaker. Default `handler-failed`, which stands for errors that are not faults. */
  readonly code?: string
}

interface Request {
  readonly guards: readonly Guard[]
  readonly leaseMs: number
}

type Runtime = ThreadContext['runtime']

class ThreadGuards {
  readonly #runtime: Runtime
  #breakers = new Map<string, CircuitBreaker>()
  #limiters = new Map<string, ConcurrencyLimiter>()
  readonly #active = new Set<string>()
  #untilMs = 0
  #remove: (() => void) | undefined

  constructor(runtime: Runtime) {
    this.#runtime = runtime
  }

  set({ guards, leaseMs }: Request): string[] {
    const [breakers, limiters] = [this.#breakers, this.#limiters]
    this.#breakers = new Map()
    this.#limiters = new Map()
    for (const { kind, definition, code = 'handler-failed' } of guards) {
      if (kind === 'breaker')
        this.#breakers.set(definition, breakers.get(definition) ?? new CircuitBreaker(code))
      else this.#limiters.set(definition, limiters.get(definition) ?? new ConcurrencyLimiter())
    }
    for (const [definition, limiter] of limiters) if (!this.#limiters.has(definition)) limiter.close()
    this.#untilMs = guards.length === 0 ? 0 : this.#runtime.host.clock.now() + leaseMs
    if (this.#remove === undefined && guards.length > 0) {
      this.#remove = this.#runtime.intercept((call, next) => this.#intercept(call, next))
      this.#tick()
    }
    const active = [...this.#active]
    this.#active.clear()
    return active
  }

  #tick(): void {
    const { clock } = this.#runtime.host
    const nowMs = clock.now()
    for (const limiter of this.#limiters.values()) limiter.adapt(nowMs)
    if (nowMs < this.#untilMs && this.#runtime.guardian.childCount > 0)
      return void clock.alarm(nowMs + tickMs, () => this.#tick())
    this.set({ guards: [], leaseMs: 0 })
    this.#remove?.()
    this.#remove = undefined
  }

  #intercept({ self, name, payload }: InterceptedCall, next: () => unknown): unknown {
    const { current, clock } = this.#runtime.host
    const cell = this.#runtime.cellAt(self.path)
    // A stream would hold its place for as long as its reader wants.
    if (cell === undefined || current?.call?.window !== undefined) return next()
    const definition = cell.definition.name
    const [breaker, limiter] = [this.#breakers.get(definition), this.#limiters.get(definition)]
    const run = limiter === undefined ? next : (): unknown => this.#limit(limiter, cell, next)
    const key = breaker && circuitOf(cell, name, payload)
    if (breaker === undefined || key === undefined) return run()
    // Only a caller that waits learns of a refusal. Any other message would be lost. A keyed ask does not store an
    // outage as its answer, so its retry runs the handler.
    const isAsk = current?.origin?.isAsk === true
    const refusal = isAsk ? breaker.refusal(key, name, clock.now()) : undefined
    if (refusal === undefined)
      return observe(run, (isOk, error) => (isOk ? breaker.succeeded(key) : breaker.failed(key, error)))
    this.#active.add(definition)
    throw refusal
  }

  #limit(limiter: ConcurrencyLimiter, cell: Cell, next: () => unknown): unknown {
    const { incarnation, host } = cell
    const run = (): unknown => {
      const startMs = host.clock.now()
      // An actor that was killed while it waited must not run its handler.
      const handler = cell.incarnation === incarnation ? next : (): void => {}
      cell.noteProgress()
      return observe(handler, (isOk) => limiter.release(isOk, startMs, host.clock.now()))
    }
    const turn = limiter.acquire()
    if (turn === undefined) return run()
    this.#active.add(cell.definition.name)
    return turn.then(run)
  }
}

/** Undefined if `breakerKey` has no key for the message, which then runs as it would without a breaker. */
function circuitOf({ definition: { spec }, path }: Cell, name: string, payload: unknown): string | undefined {
  try {
    const key = spec.breakerKey === undefined ? '' : spec.breakerKey(name, payload, path)
    return typeof key === 'string' || typeof key === 'number' ? `${name} ${key}` : undefined
  } catch {
    return undefined
  }
}

/** Stays synchronous if `run` is. */
function observe(run: () => unknown, ended: (isOk: boolean, error?: unknown) => void): unknown {
  const succeed = (value: unknown): unknown => {
    ended(true)
    return value
  }
  const fail = (error: unknown): never => {
    ended(false, error)
    throw error
  }
  try {
    const result = run()
    return isThenable(result) ? result.then(succeed, fail) : succeed(result)
  } catch (error) {
    return fail(error)
  }
}

const threads = new WeakMap<Runtime, ThreadGuards>()

export const guardsProbe: Probe<Request, string[]> = {
  name: 'thread-guards',
  run({ runtime }, request) {
    const guards = threads.get(runtime) ?? new ThreadGuards(runtime)
    threads.set(runtime, guards)
    return guards.set(request)
  },
}

export async function setGuards(node: CommandNode, input: Request, signal: AbortSignal): Promise<string[]> {
  const { parts } = await gather(node, guardsProbe, { input, signal })
  return [...new Set(parts.flatMap(({ data }) => data))]
}
