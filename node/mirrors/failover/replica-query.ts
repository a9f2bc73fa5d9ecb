// Finds the node with a root's latest records. Concurrent queries are batched.
import { isNewer, emptyVersion } from './retained-records.ts'
import { isTrusted } from '../../../runtime/cluster/state/member.ts'
import type { Clock } from '../../../runtime/contracts/clock.ts'
import type { ClusterFacts } from '../../../runtime/cluster/state/cluster-facts.ts'
import type { RetainedRecords, ReplicaVersion } from './retained-records.ts'

/** Roots per query. */
export const tracesAtOnceMax = 1_000

export interface ReplicaQueryDeps {
  readonly clock: Clock
  readonly retained: RetainedRecords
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

export class ReplicaQuery {
  readonly #deps: ReplicaQueryDeps
  readonly #wanted: Wanted[] = []

  constructor(deps: ReplicaQueryDeps) {
    this.#deps = deps
  }

  /** The member with the latest records, if newer than the local ones. A failed query counts as no records. */
  findLatest(rootPath: string, call: Call): Promise<number | undefined> {
    return new Promise((resolve) => {
      this.#wanted.push({ top: rootPath, answer: resolve })
      if (this.#wanted.length === 1) this.#deps.clock.soon(() => void this.#ask(call))
    })
  }

  async #ask(call: Call): Promise<void> {
    const { facts, member, retained, clock } = this.#deps
    const wanted = this.#wanted.splice(0, tracesAtOnceMax)
    if (this.#wanted.length > 0) clock.soon(() => void this.#ask(call))
    const rootPaths = wanted.map(({ top: rootPath }) => rootPath)
    const self = facts().member(member())
    const isOne = self !== undefined && isTrusted(self)
    const others = isOne ? [...facts().members()].filter((one) => one !== self && isTrusted(one)) : []
    const [own, ...traces] = await Promise.all([
      retained.versions(rootPaths).catch(() => []),
      ...others.map(async ({ number }) => {
        const answer = await call(number, 'move-trace', rootPaths).catch(() => undefined)
        return Array.isArray(answer) ? answer.map(parseVersion) : []
      }),
    ])
    for (const [place, { answer }] of wanted.entries()) {
      let newest = own[place] ?? emptyVersion
      let by: number | undefined
      for (const [index, { number }] of others.entries()) {
        const trace = traces[index]?.[place] ?? emptyVersion
        if (isNewer(trace, newest)) [newest, by] = [trace, number]
      }
      answer(by)
    }
  }
}

/** Treats an invalid value as no records. */
function parseVersion(value: unknown): ReplicaVersion {
  const { epoch, records } = Object(value) as Partial<Record<keyof ReplicaVersion, unknown>>
  return typeof epoch === 'number' && typeof records === 'number' ? { epoch, records } : emptyVersion
}
