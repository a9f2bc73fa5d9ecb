// Probes are internal per-thread queries used by admin commands. Operators cannot call them directly.
import type { Ground } from './ground.ts'

/** The result must be JSON-serializable. */
export interface Probe<I, D> {
  /** Must differ from every command name. */
  readonly name: string
  run(ground: Ground, input: I): D
}

/** A type-erased probe. */
export interface AnyProbe {
  readonly name: string
  run(ground: Ground, input: never): unknown
}

/** A type-erased streaming probe. */
export interface AnyStreamProbe {
  readonly name: string
  run(ground: Ground, input: never, context: { readonly signal: AbortSignal }): AsyncIterable<unknown>
}
