// Probes are internal per-thread queries used by admin commands. Operators cannot call them directly.
import type { ThreadContext } from '../context.ts'

/** The result must be JSON-serializable. */
export interface Probe<I, D> {
  /** Must differ from every command name. */
  readonly name: string
  run(local: ThreadContext, input: I): D
}

/** A type-erased probe. */
export type AnyProbe = Probe<never, unknown>
