// Finds the node with a root's latest records. Concurrent queries are batched.
import { isNewer, noTrace } from './legacies.ts'
import { isTrusted } from '../../actors/cluster/state/member.ts'
import type { Clock } from '../../runtime/clock.ts'
import type { ClusterFacts } from '../../actors/cluster/state/cluster-facts.ts'
import type { Legacies, Trace } from './legacies.ts'

/** Roots per query. */
export const tracesAtOnceMax = 1_000

export interface NewestParts {
  readonly clock: Clock
  readonly legacies: Legacies
  facts(): ClusterFacts
  /** This node's number. */
  member(): number
}

/** Calls a member directly; rejects if its membership ends. */
export type Call = (member: number, verb: string, input: unknown) => Promise<unknown>

interface Wanted {
  readonly top: string
  readonly answer: (member: number | undefined) => void
}

export class Newest {
  readonly #parts: NewestParts
  readonly #wanted: Wanted[] = []

  constructor(parts: NewestParts) {
    this.#parts = parts
  }

  /** The member with the latest records, if newer than the local ones. A failed query counts as no records. */
  of(top: string, call: Call): Promise<number | undefined> {
    return new Promise((resolve) => {
      this.#wanted.push({ top, answer: resolve })
      if (this.#wanted.length === 1) this.#parts.clock.soon(() => void this.#ask(call))
    })
  }

  async #ask(call: Call): Promise<void> {
    const { facts, member, legacies, clock } = this.#parts
    const wanted = this.#wanted.splice(0, tracesAtOnceMax)
    if (this.#wanted.length > 0) clock.soon(() => void this.#ask(call))
    const tops = wanted.map(({ top }) => top)
    const self = facts().member(member())
    const isOne = self !== undefined && isTrusted(self)
    const others = isOne ? [...facts().members()].filter((one) => one !== self && isTrusted(one)) : []
    const [own, ...traces] = await Promise.all([
      legacies.traces(tops).catch(() => []),
      ...others.map(async ({ number }) => {
        const answer = await call(number, 'move-trace', tops).catch(() => undefined)
        return Array.isArray(answer) ? answer.map(traceFrom) : []
      }),
    ])
    for (const [place, { answer }] of wanted.entries()) {
      let newest = own[place] ?? noTrace
      let by: number | undefined
      for (const [index, { number }] of others.entries()) {
        const trace = traces[index]?.[place] ?? noTrace
        if (isNewer(trace, newest)) [newest, by] = [trace, number]
      }
      answer(by)
    }
  }
}

/** Treats an invalid value as no records. */
function traceFrom(value: unknown): Trace {
  const { epoch, records } = Object(value) as Partial<Record<keyof Trace, unknown>>
  return typeof epoch === 'number' && typeof records === 'number' ? { epoch, records } : noTrace
}
