// The homes of named roots, indexed by path, path prefix and member.
import { invariant } from '../../base/invariant.ts'
import { findInAncestors, prefixesOf } from '../../contracts/path.ts'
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

  get(rootPath: string): Home | undefined {
    return this.#homes.get(rootPath)
  }

  under(path: string): Home | undefined {
    return findInAncestors(path, (rootPath) => this.#homes.get(rootPath))
  }

  *of(member: number): Generator<Home> {
    for (const rootPath of this.#byMember.get(member) ?? []) yield this.#at(rootPath)
  }

  countOf(member: number): number {
    return this.#byMember.get(member)?.size ?? 0
  }

  colocatedWith(path: string): Home[] {
    const above = prefixesOf(path).flatMap((beginning) => this.#homes.get(beginning) ?? [])
    return [...above, ...this.below(path)]
  }

  /** The nearest ancestor root; all ancestors are colocated. */
  above(path: string): Home | undefined {
    return this.under(path.slice(0, Math.max(0, path.lastIndexOf('/'))))
  }

  *below(path: string): Generator<Home> {
    for (const rootPath of this.#below.get(path) ?? []) yield this.#at(rootPath)
  }

  /** One global counter, so a name's epoch never decreases even after the name is released. */
  nextEpoch(): number {
    this.#lastEpoch++
    invariant(Number.isSafeInteger(this.#lastEpoch), 'The epoch counter overflowed')
    return this.#lastEpoch
  }

  /** Adds or updates a home, preserving insertion order. */
  put(home: Home): void {
    const { top: rootPath, member } = home
    const before = this.#homes.get(rootPath)
    invariant(home.epoch <= this.#lastEpoch, 'A home has an epoch that was never issued')
    invariant(before === undefined || before.epoch <= home.epoch, 'The epoch of a home decreased')
    this.#bytes += homeBytes(home) - (before === undefined ? 0 : homeBytes(before))
    this.#homes.set(rootPath, home)
    if (before === undefined)
      for (const beginning of prefixesOf(rootPath)) add(this.#below, beginning, rootPath)
    if (before?.member === member) return
    if (before !== undefined) drop(this.#byMember, before.member, rootPath)
    add(this.#byMember, member, rootPath)
  }

  remove(home: Home): void {
    const { top: rootPath } = home
    invariant(this.#homes.delete(rootPath), 'An unknown home was removed')
    this.#bytes -= homeBytes(home)
    drop(this.#byMember, home.member, rootPath)
    for (const beginning of prefixesOf(rootPath)) drop(this.#below, beginning, rootPath)
  }

  /** Restores an empty table from a snapshot. */
  restore(homes: readonly Home[], lastEpoch: number): void {
    this.#lastEpoch = lastEpoch
    for (const home of homes) {
      invariant(!this.#homes.has(home.top), 'Two homes have one name')
      this.put(home)
    }
  }

  #at(rootPath: string): Home {
    const home = this.#homes.get(rootPath)
    invariant(home !== undefined, 'An index refers to an unknown home')
    return home
  }
}

function add<K>(index: Map<K, Set<string>>, key: K, rootPath: string): void {
  const rootPaths = index.get(key)
  if (rootPaths === undefined) index.set(key, new Set([rootPath]))
  else rootPaths.add(rootPath)
}

function drop<K>(index: Map<K, Set<string>>, key: K, rootPath: string): void {
  const rootPaths = index.get(key)
  rootPaths?.delete(rootPath)
  if (rootPaths?.size === 0) index.delete(key)
}
