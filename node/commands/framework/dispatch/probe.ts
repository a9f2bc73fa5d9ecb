// Probes are internal per-thread queries used by admin commands. Operators cannot call them directly.
import type { ThreadContext } from '../context.ts'

/** The result must be JSON-serializable. */
export interface Probe<I, D> {
  /** Must differ from every command name. */
  readonly name: string
  run(local: ThreadContext, input: I): D
}

/** A type-erased probe. */
export interface AnyProbe {
  readonly name: string
  run(local: ThreadContext, input: never): unknown
}

/** A type-erased streaming probe. */
export interface AnyStreamProbe {
  readonly name: string
  run(local: ThreadContext, input: never, context: { readonly signal: AbortSignal }): AsyncIterable<unknown>
}
