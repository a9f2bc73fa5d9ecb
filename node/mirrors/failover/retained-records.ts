// Tracks records retained from terminated roots, and their transfer to the node that respawns them.
import { idsBelow } from '../mirror.ts'
import { IdCursor } from '../id-cursor.ts'
import { numberingSpan } from '../../../runtime/contracts/journal.ts'
import { threadEpochs } from '../../threads/directory/cluster-directory.ts'
import type { ClusterFacts } from '../../../runtime/cluster/state/cluster-facts.ts'
import type { Home } from '../../../runtime/cluster/state/home.ts'
import type { Journal } from '../../../runtime/contracts/journal.ts'

/** How recent a node's records of a root are: the last writer's epoch and the record count. */
export interface ReplicaVersion {
  readonly epoch: number
  readonly records: number
}

export interface RetainedRecordsDeps {
  readonly journal: Journal
  facts(): ClusterFacts
}

export class RetainedRecords {
  readonly #deps: RetainedRecordsDeps
  /** Roots with an outbound transfer. */
  readonly #outbound = new Set<string>()
  /** Roots with an inbound transfer, and the source member; 0 until known. */
  readonly #inbound = new Map<string, number>()

  constructor(deps: RetainedRecordsDeps) {
    this.#deps = deps
  }

  /** Whether a local root still awaits its records and must not be treated as complete. */
  isInbound(rootPath: string): boolean {
    return this.#inbound.has(rootPath)
  }

  /** @param from the member allowed to send its records */
  expect(rootPath: string, from = 0): void {
    this.#inbound.set(rootPath, from)
  }

  arrived(rootPath: string): void {
    this.#inbound.delete(rootPath)
  }

  /** The actor's root path, if its records are expected from that member. */
  inboundRootOf(id: string, from: number): string | undefined {
    const home = this.#deps.facts().under(id)
    return home !== undefined && this.#inbound.get(home.top) === from ? home.top : undefined
  }

  /** The destination of the actor's records, if they are being sent. */
  outboundHomeOf(id: string): Home | undefined {
    const home = this.#deps.facts().under(id)
    return home !== undefined && this.#outbound.has(home.top) ? home : undefined
  }

  /** The highest epoch of outbound records: just below the new home's first. */
  ownerOf(id: string, member: number): number | undefined {
    const home = this.outboundHomeOf(id)
    return home?.member === member ? home.epoch * threadEpochs - 1 : undefined
  }

  async leave(rootPath: string, bring: () => Promise<void>): Promise<void> {
    this.#outbound.add(rootPath)
    try {
      await bring()
    } finally {
      this.#outbound.delete(rootPath)
    }
  }

  /** The local version of each root, including its descendants. */
  async versions(rootPaths: readonly string[]): Promise<ReplicaVersion[]> {
    const next = new IdCursor(this.#deps.journal)
    const traces = new Map<string, ReplicaVersion>()
    for (const rootPath of rootPaths.toSorted((a, b) => (`${a}/` < `${b}/` ? -1 : 1))) {
      const beginning = `${rootPath}/`
      const hasSome = (await next.after(beginning))?.startsWith(beginning) === true
      traces.set(rootPath, await this.#trace(rootPath, hasSome))
    }
    return rootPaths.map((top) => traces.get(top) ?? emptyVersion)
  }

  async #trace(rootPath: string, hasSomeBelow: boolean): Promise<ReplicaVersion> {
    const { journal, facts } = this.#deps
    const trace = { epoch: 0, records: 0 }
    // The root's new claim may not be applied here yet.
    const topOf = (id: string): string => facts().under(id)?.top ?? rootPath
    for await (const id of hasSomeBelow ? idsBelow({ journal, topOf }, rootPath) : [rootPath]) {
      const { seq = 0 } = (await journal.head(id)) ?? {}
      const [last] = seq === 0 ? [] : await journal.read(id, seq, 1)
      trace.epoch = Math.max(trace.epoch, last?.epoch ?? 0)
      trace.records += seq % numberingSpan
    }
    return trace
  }
}

/** The version of a root without records. */
export const emptyVersion: ReplicaVersion = Object.freeze({ epoch: 0, records: 0 })

export function isNewer(one: ReplicaVersion, other: ReplicaVersion): boolean {
  return one.epoch > other.epoch || (one.epoch === other.epoch && one.records > other.records)
}
