// Greedily assigns roots to the least loaded members.
import { hosting } from './hosting.ts'

/** Weight of full load relative to an average root count. */
const busyWeight = 2

export interface SpreadMember {
  readonly number: number
  readonly hosts: readonly string[]
  /** From 0 to 1. */
  readonly load: number
  readonly roots: number
}

interface Candidate {
  readonly number: number
  readonly hosts: readonly string[]
  /** Weighted load. */
  readonly busy: number
  roots: number
}

/** Deterministic: the same members and requests give the same assignments on every node. */
export class Spread {
  readonly #members: readonly Candidate[]
  /** Cache of eligible members by definition list. */
  readonly #able = new Map<string, readonly Candidate[]>()
  #roots = 0

  constructor(members: readonly SpreadMember[]) {
    this.#members = members
      .map(({ number, hosts, load, roots }) => ({ number, hosts, busy: busyWeight * clampLoad(load), roots }))
      .toSorted((a, b) => a.number - b.number)
    for (const { roots } of members) this.#roots += roots
  }

  /**
   * Assigns colocated roots to a member that hosts all their definitions, preferring exact versions to newer ones.
   * @returns undefined if no member hosts them all
   */
  assign(definitions: readonly string[]): number | undefined {
    const share = this.#members.length / (this.#roots + this.#members.length)
    let best: Candidate | undefined
    let lowest = Infinity
    for (const candidate of this.#candidates(definitions)) {
      const score = candidate.roots * share + candidate.busy
      // Ties go to the lower member number.
      if (score >= lowest) continue
      best = candidate
      lowest = score
    }
    if (best === undefined) return undefined
    best.roots += definitions.length
    this.#roots += definitions.length
    return best.number
  }

  #candidates(definitions: readonly string[]): readonly Candidate[] {
    // No definition has a space.
    const key = definitions.length === 1 ? (definitions[0] ?? '') : definitions.join(' ')
    const known = this.#able.get(key)
    if (known !== undefined) return known
    const able = this.#members.map((member) => ({
      member,
      ways: definitions.map((definition) => hosting(member.hosts, definition)),
    }))
    const any = able.filter(({ ways }) => !ways.includes('none'))
    const same = any.filter(({ ways }) => !ways.includes('newer'))
    const found = (same.length > 0 ? same : any).map(({ member }) => member)
    this.#able.set(key, found)
    return found
  }
}

/** Treats unknown load as full. */
export function clampLoad(load: number): number {
  return Number.isNaN(load) ? 1 : Math.min(1, Math.max(0, load))
}
