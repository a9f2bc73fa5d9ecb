// Group membership merged from all nodes, and its watchers.
import { Fault } from '../../faults/fault.ts'

/** Group watchers per node. */
export const groupWatchersMax = 10_000

/** Called when an actor joins or leaves a group. Must not throw. */
export type GroupListener = (change: { readonly path: string; readonly isIn: boolean }) => void

export class GroupIndex {
  /** Group → path → reporting nodes. Two nodes report a path during a takeover, so membership has no gap. */
  readonly #groups = new Map<string, Map<string, Set<number>>>()
  readonly #watchers = new Map<string, Set<GroupListener>>()
  #watcherCount = 0

  members(group: string): readonly string[] {
    return [...(this.#groups.get(group)?.keys() ?? [])]
  }

  /** The nodes that report an entry. */
  holders(group: string, path: string): number[] {
    return [...(this.#groups.get(group)?.get(path) ?? [])]
  }

  groups(): IterableIterator<string> {
    return this.#groups.keys()
  }

  put(node: number, { group, path, isIn }: { group: string; path: string; isIn: boolean }): void {
    if (isIn) this.#add(node, group, path)
    else this.#remove(node, group, path)
  }

  /** @returns a function that unsubscribes @throws {Fault} `groups-full` */
  watch(group: string, listener: GroupListener): () => void {
    if (this.#watcherCount >= groupWatchersMax)
      throw new Fault(
        'groups-full',
        `Cannot watch the group "${group}": this node has ${this.#watcherCount} of ${groupWatchersMax} watchers`,
        { hint: 'Cancel unused watches, or watch once and forward the changes.' },
      )
    // Wrap the listener so that it can be registered more than once.
    const own: GroupListener = (change) => listener(change)
    this.#watcherCount++
    this.#watchers.set(group, (this.#watchers.get(group) ?? new Set()).add(own))
    return () => {
      const watchers = this.#watchers.get(group)
      if (watchers?.delete(own) !== true) return
      this.#watcherCount--
      if (watchers.size === 0) this.#watchers.delete(group)
    }
  }

  #add(node: number, group: string, path: string): void {
    const paths = this.#groups.get(group) ?? new Map<string, Set<number>>()
    this.#groups.set(group, paths)
    const nodes = paths.get(path)
    if (nodes !== undefined) nodes.add(node)
    else {
      paths.set(path, new Set([node]))
      this.#notify(group, path, true)
    }
  }

  #remove(node: number, group: string, path: string): void {
    const paths = this.#groups.get(group)
    const nodes = paths?.get(path)
    if (paths === undefined || nodes?.delete(node) !== true || nodes.size > 0) return
    paths.delete(path)
    if (paths.size === 0) this.#groups.delete(group)
    this.#notify(group, path, false)
  }

  #notify(group: string, path: string, isIn: boolean): void {
    for (const hear of this.#watchers.get(group) ?? []) hear({ path, isIn })
  }
}
