// Judges queries and gets by the writes, reads and erasures that had ended before they began.
//
// C-FRESH: a read shows every item that was acknowledged or shown before it, and none that was erased or never written.
// C-COMMITTED: every in-sync replica has synced each item that a read shows.
import { unitAt } from '../../../node/cluster/mirrors/ownership.ts'
import { shardKey } from '../../../runtime/cluster/state/replicas/replica-set.ts'
import type { Unit } from '../../../node/cluster/mirrors/ownership.ts'
import type { ClusterFacts } from '../../../runtime/cluster/state/cluster-facts.ts'
import type { ClusterNode } from '../../testing/test-cluster.ts'
import type { Arena } from '../workloads/story.ts'
import type { StoredItems } from './stored-items.ts'

interface Entity {
  readonly written: Set<string>
  /** In the order in which they were acknowledged or shown. */
  readonly lasting: Set<string>
  erasure: 'none' | 'begun' | 'done'
}

/** What was known of an entity when a read began. */
interface Expected {
  readonly path: string
  readonly entity: Entity
  readonly lasting: readonly string[]
  readonly isErased: boolean
}

/** Judges the result of one read. */
export interface Reading {
  /** @param shown the items by path. An entity that is not among them was shown as empty. */
  showed(shown: ReadonlyMap<string, readonly string[]>): void
  /** @param what `items` are summed, and `entities` are counted */
  counted(what: 'items' | 'entities', count: number): void
}

export class ReadChecker {
  readonly #arena: Arena
  readonly #stored: StoredItems
  readonly #nodes: ReadonlyMap<string, ClusterNode>
  readonly #entities = new Map<string, Entity>()

  /** @param nodes the latest process of each node. One that is stopping still answers reads, and applies the council's log. */
  constructor(arena: Arena, stored: StoredItems, nodes: ReadonlyMap<string, ClusterNode>) {
    this.#arena = arena
    this.#stored = stored
    this.#nodes = nodes
  }

  get paths(): string[] {
    return [...this.#entities.keys()]
  }

  /** @returns a function to call when the write has been acknowledged */
  writing(path: string, item: string): () => void {
    const entity = this.#entityAt(path)
    entity.written.add(item)
    return () => void entity.lasting.add(item)
  }

  /** The entity must not be written from now on. @returns a function to call when the erasure has succeeded */
  erasing(path: string): () => void {
    const entity = this.#entityAt(path)
    entity.erasure = 'begun'
    return () => void (entity.erasure = 'done')
  }

  /** Call right before a read. @param isSelected whether the read covers an entity */
  begin(name: string, isSelected: (path: string) => boolean): Reading {
    const expected = this.paths.filter(isSelected).map((path): Expected => {
      const entity = this.#entityAt(path)
      const { lasting, erasure } = entity
      return {
        path,
        entity,
        lasting: [...lasting],
        isErased: erasure === 'done',
      }
    })
    const flaw = (check: string, what: string): void =>
      this.#arena.flaw(`${check}: ${name} ${what}, at ${Math.round(this.#arena.cluster.clock.now())} ms`)
    return {
      showed: (shown) => {
        for (const one of expected) this.#checkFresh(one, shown.get(one.path) ?? [], flaw)
        for (const [path, items] of shown) for (const item of items) this.#checkCommitted(path, item, flaw)
      },
      counted: (what, count) => {
        const sizeOf = (size: number): number => (what === 'items' ? size : Math.min(1, size))
        const kept = expected.filter(({ entity }) => entity.erasure === 'none')
        const least = kept.reduce((sum, { lasting }) => sum + sizeOf(lasting.length), 0)
        const erased = new Set(expected.flatMap(({ path, isErased }) => (isErased ? path : [])))
        const possible = this.paths.filter((path) => isSelected(path) && !erased.has(path))
        const most = possible.reduce((sum, path) => sum + sizeOf(this.#entityAt(path).written.size), 0)
        if (count < least || count > most)
          flaw('C-FRESH', `counted ${count} ${what}, not ${least} to ${most}`)
      },
    }
  }

  #checkFresh(
    { path, entity, lasting, isErased }: Expected,
    items: readonly string[],
    flaw: (check: string, what: string) => void,
  ): void {
    if (isErased && items.length > 0) flaw('C-FRESH', `showed "${path}" after its erasure`)
    if (entity.erasure !== 'none') return
    const missing = lasting.filter((item) => !items.includes(item))
    if (missing.length > 0) flaw('C-FRESH', `lacked ${missing.join(' ')} of "${path}"`)
  }

  #checkCommitted(path: string, item: string, flaw: (check: string, what: string) => void): void {
    const entity = this.#entityAt(path)
    if (!entity.written.has(item)) return flaw('C-FRESH', `showed ${item}, which "${path}" never got`)
    const place = entity.lasting.has(item) || entity.erasure !== 'none' ? undefined : this.#placeOf(path)
    if (place === undefined) return
    const { unit, facts } = place
    const { inSync } = facts.replicas(unit.key)
    const lacking = inSync.filter((node) => !this.#stored.isOn(node, item))
    if (lacking.length === 0 && inSync.length > 0) entity.lasting.add(item)
    else flaw('C-COMMITTED', `showed ${item} of "${path}" before ${lacking.join(' and ')} had it`)
  }

  /** In the view of the node that has applied the most of the council's log. */
  #placeOf(path: string): { readonly unit: Unit; readonly facts: ClusterFacts } | undefined {
    const clusters = Array.from(this.#nodes.values(), ({ cluster }) => cluster)
    const [newest] = clusters.toSorted(
      (a, b) => b.councilClient.directory.index - a.councilClient.directory.index,
    )
    const shard = newest?.facts.shardOf(path)
    const unit = newest && shard && unitAt(newest.facts, shardKey(shard.shard))
    return newest && unit && { unit, facts: newest.facts }
  }

  #entityAt(path: string): Entity {
    const entity = this.#entities.get(path) ?? {
      written: new Set(),
      lasting: new Set(),
      erasure: 'none',
    }
    this.#entities.set(path, entity)
    return entity
  }
}
