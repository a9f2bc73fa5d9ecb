// Limits the steps, time and result size of one query.
import { Fault } from 'troupe'
import { commandCancelled } from '../validation.ts'

/** The most nodes and edges that one call of `graph.query`, or one query of a graph agent, visits. */
const graphQueryStepsMax = 2_000_000
/** The longest that one call of `graph.query`, or one query of a graph agent, runs. */
const graphQueryMsMax = 2_000
/** The most nodes and edges that the query of a graph command or route visits. */
const graphCommandStepsMax = 10_000_000
/** The longest that the query of a graph command or route runs. */
const graphCommandMsMax = 20_000
/** The most text and properties that one graph query returns or sorts, in characters. */
const graphQueryLengthMax = 32_000_000
const stepsPerClockCheck = 64

export interface QueryLimits {
  readonly steps: number
  readonly ms: number
  /** Another thread cancels the query by storing 1 here. */
  readonly cancelled?: Int32Array
}

export const shortLimits: QueryLimits = { steps: graphQueryStepsMax, ms: graphQueryMsMax }
export const commandLimits: QueryLimits = { steps: graphCommandStepsMax, ms: graphCommandMsMax }

export class Budget {
  readonly #limits: QueryLimits
  readonly #startedMs: number
  #steps = 0
  #length = 0

  constructor(limits: QueryLimits, startedMs: number = performance.now()) {
    this.#limits = limits
    this.#startedMs = startedMs
  }

  step(): 1 {
    const { steps, ms, cancelled } = this.#limits
    if (++this.#steps > steps) throw tooExpensive(`${steps} steps`)
    if (this.#steps % stepsPerClockCheck !== 0) return 1
    if (performance.now() > this.#startedMs + ms) throw tooExpensive(`${ms} ms`)
    if (cancelled !== undefined && Atomics.load(cancelled, 0) === 1) throw commandCancelled('query')
    return 1
  }

  measure<T>(value: T): T {
    if (typeof value === 'string') this.#length += value.length
    if (this.#length > graphQueryLengthMax) throw tooExpensive(`${graphQueryLengthMax} characters`)
    return value
  }
}

export function tooExpensive(limit: string): Fault {
  return new Fault('query-too-expensive', `The query stopped at its limit of ${limit}`, {
    hint: 'Filter a node by its ID, title, tag or a property, use "hops" instead of a chain of edges, or request fewer rows.',
  })
}
