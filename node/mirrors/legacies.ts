// Tracks records retained from terminated roots, and their transfer to the node that respawns them.
import { idsBelow } from './mirror.ts'
import { NextNames } from './next-names.ts'
import { numberingSpan } from '../../runtime/journal.ts'
import { threadEpochs } from '../threads/beyond.ts'
import type { ClusterFacts } from '../../actors/cluster/state/cluster-facts.ts'
import type { Home } from '../../actors/cluster/state/home.ts'
import type { Journal } from '../../runtime/journal.ts'

/** How recent a node's records of a root are: the last writer's epoch and the record count. */
export interface Trace {
  readonly epoch: number
  readonly records: number
}

export interface LegacyParts {
  readonly journal: Journal
  facts(): ClusterFacts
}

export class Legacies {
  readonly #parts: LegacyParts
  /** Roots with an outbound transfer. */
  readonly #leaving = new Set<string>()
  /** Roots with an inbound transfer, and the source member; 0 until known. */
  readonly #coming = new Map<string, number>()

  constructor(parts: LegacyParts) {
    this.#parts = parts
  }

  /** Whether a local root still awaits its records and must not be treated as complete. */
  isComing(top: string): boolean {
    return this.#coming.has(top)
  }

  /** @param from the member allowed to send its records */
  expect(top: string, from = 0): void {
    this.#coming.set(top, from)
  }

  arrived(top: string): void {
    this.#coming.delete(top)
  }

  /** The actor's root path, if its records are expected from that member. */
  comesWith(id: string, from: number): string | undefined {
    const home = this.#parts.facts().under(id)
    return home !== undefined && this.#coming.get(home.top) === from ? home.top : undefined
  }

  /** The destination of the actor's records, if they are being sent. */
  leavesFor(id: string): Home | undefined {
    const home = this.#parts.facts().under(id)
    return home !== undefined && this.#leaving.has(home.top) ? home : undefined
  }

  /** The highest epoch of outbound records: just below the new home's first. */
  ownerOf(id: string, member: number): number | undefined {
    const home = this.leavesFor(id)
    return home?.member === member ? home.epoch * threadEpochs - 1 : undefined
  }

  async leave(top: string, bring: () => Promise<void>): Promise<void> {
    this.#leaving.add(top)
    try {
      await bring()
    } finally {
      this.#leaving.delete(top)
    }
  }

  /** The local version of each root, including its descendants. */
  async traces(tops: readonly string[]): Promise<Trace[]> {
    const next = new NextNames(this.#parts.journal)
    const traces = new Map<string, Trace>()
    for (const top of tops.toSorted((a, b) => (`${a}/` < `${b}/` ? -1 : 1))) {
      const beginning = `${top}/`
      const hasSome = (await next.behind(beginning))?.startsWith(beginning) === true
      traces.set(top, await this.#trace(top, hasSome))
    }
    return tops.map((top) => traces.get(top) ?? noTrace)
  }

  async #trace(top: string, hasSomeBelow: boolean): Promise<Trace> {
    const { journal, facts } = this.#parts
    const trace = { epoch: 0, records: 0 }
    // The root's new claim may not be applied here yet.
    const topOf = (id: string): string => facts().under(id)?.top ?? top
    for await (const id of hasSomeBelow ? idsBelow({ journal, topOf }, top) : [top]) {
      const { seq = 0 } = (await journal.head(id)) ?? {}
      const [last] = seq === 0 ? [] : await journal.read(id, seq, 1)
      trace.epoch = Math.max(trace.epoch, last?.epoch ?? 0)
      trace.records += seq % numberingSpan
    }
    return trace
  }
}

/** The version of a root without records. */
export const noTrace: Trace = Object.freeze({ epoch: 0, records: 0 })

export function isNewer(one: Trace, other: Trace): boolean {
  return one.epoch > other.epoch || (one.epoch === other.epoch && one.records > other.records)
}
