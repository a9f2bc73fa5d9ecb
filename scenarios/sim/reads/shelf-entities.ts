// The entities of the simulation of reads: lists of unique items, with a saved state or with events.
import { defineEntity } from 'troupe'

export const shelfTypes = ['shelf', 'rack'] as const

export interface Shelf {
  row: string
  items: string[]
}

/** An entity's row is in its key, so that a query can select it. */
export function rowOf(key: string): string {
  return key.slice(0, key.indexOf('-'))
}

function emptyShelf(key: string): Shelf {
  return { row: rowOf(key), items: [] }
}

/** The second release indexes a further field. */
export function defineShelves(release: 1 | 2): { shelf: unknown; rack: unknown } {
  const index =
    release === 1
      ? ({ row, items }: Shelf) => ({ row, size: items.length, items: items.join() })
      : ({ row, items }: Shelf) => ({ row, size: items.length, items: items.join(), first: items[0] ?? '' })
  const common = { state: emptyShelf, index, carries: ['items'], indexVersion: release }
  return {
    shelf: defineEntity('shelf', {
      ...common,
      on: { add: (self, item: string) => void self.state.items.push(item) },
    }),
    rack: defineEntity('rack', {
      ...common,
      snapshots: { every: 4 },
      events: { added: (list, item: string) => void list.items.push(item) },
      on: { add: (self, item: string) => self.persist('added', item) },
    }),
  }
}
