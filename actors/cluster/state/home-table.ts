// The homes of named roots, indexed by path, path prefix and member.
import { invariant } from '../../../runtime/invariant.ts'
import { upwards } from '../../../runtime/path.ts'
import { homeBytes } from './home.ts'
import type { Home } from './home.ts'

export class HomeTable {
  readonly #homes = new Map<string, Home>()
  /** Root paths by member; 0 holds unassigned roots. */
  readonly #byMember = new Map<number, Set<string>>()
  /** Root paths by prefix: `bank` has `bank/ada`. */
  readonly #below = new Map<string, Set<string>>()
  #lastEpoch = 0
  #bytes = 0

  get lastEpoch(): number {
    return this.#lastEpoch
  }

  get count(): number {
    return this.#homes.size
  }

  /** Upper bound on the table's size in a snapshot. */
  get bytes(): number {
    return this.#bytes
  }

  all(): IterableIterator<Home> {
    return this.#homes.values()
  }

  get(top: string): Home | undefined {
    return this.#homes.get(top)
  }

  under(path: string): Home | undefined {
    return upwards(path, (top) => this.#homes.get(top))
  }

  *of(member: number): Generator<Home> {
    for (const top of this.#byMember.get(member) ?? []) yield this.#at(top)
  }

  countOf(member: number): number {
    return this.#byMember.get(member)?.size ?? 0
  }

  kinOf(path: string): Home[] {
    const above = beginningsOf(path).flatMap((beginning) => this.#homes.get(beginning) ?? [])
    return [...above, ...this.below(path)]
  }

  /** The nearest ancestor root; all ancestors are colocated. */
  above(path: string): Home | undefined {
    return this.under(path.slice(0, Math.max(0, path.lastIndexOf('/'))))
  }

  *below(path: string): Generator<Home> {
    for (const top of this.#below.get(path) ?? []) yield this.#at(top)
  }

  /** One global counter, so a name's epoch never decreases even after the name is released. */
  nextEpoch(): number {
    this.#lastEpoch++
    invariant(Number.isSafeInteger(this.#lastEpoch), 'The epoch counter overflowed')
    return this.#lastEpoch
  }

  /** Adds or updates a home, preserving insertion order. */
  put(home: Home): void {
    const { top, member } = home
    const before = this.#homes.get(top)
    invariant(home.epoch <= this.#lastEpoch, 'A home has an epoch that was never issued')
    invariant(before === undefined || before.epoch <= home.epoch, 'The epoch of a home decreased')
    this.#bytes += homeBytes(home) - (before === undefined ? 0 : homeBytes(before))
    this.#homes.set(top, home)
    if (before === undefined) for (const beginning of beginningsOf(top)) add(this.#below, beginning, top)
    if (before?.member === member) return
    if (before !== undefined) drop(this.#byMember, before.member, top)
    add(this.#byMember, member, top)
  }

  remove(home: Home): void {
    const { top } = home
    invariant(this.#homes.delete(top), 'An unknown home was removed')
    this.#bytes -= homeBytes(home)
    drop(this.#byMember, home.member, top)
    for (const beginning of beginningsOf(top)) drop(this.#below, beginning, top)
  }

  /** Restores an empty table from a snapshot. */
  fill(homes: readonly Home[], lastEpoch: number): void {
    this.#lastEpoch = lastEpoch
    for (const home of homes) {
      invariant(!this.#homes.has(home.top), 'Two homes have one name')
      this.put(home)
    }
  }

  #at(top: string): Home {
    const home = this.#homes.get(top)
    invariant(home !== undefined, 'An index refers to an unknown home')
    return home
  }
}

/** `a`, `a/b` of `a/b/c`. */
export function beginningsOf(path: string): string[] {
  const found: string[] = []
  for (let cut = path.indexOf('/'); cut > 0; cut = path.indexOf('/', cut + 1)) found.push(path.slice(0, cut))
  return found
}

function add<K>(index: Map<K, Set<string>>, key: K, top: string): void {
  const tops = index.get(key)
  if (tops === undefined) index.set(key, new Set([top]))
  else tops.add(top)
}

function drop<K>(index: Map<K, Set<string>>, key: K, top: string): void {
  const tops = index.get(key)
  tops?.delete(top)
  if (tops?.size === 0) index.delete(key)
}
