// Lists that reply with their whole contents, as entities and as roots.
import { defineActor } from 'troupe'
import type { Definition, Self } from 'troupe'

type ListSelf = Self<{ items: number[] }, { added: number }>

type ListDefinition = Definition<
  [],
  { items: number[] },
  { add(self: ListSelf, item: number): Promise<number[]>; close(self: ListSelf): void }
>

function defineList(name: string): ListDefinition {
  return defineActor(name, {
    state: () => ({ items: [] as number[] }),
    events: { added: (state, item: number) => void state.items.push(item) },
    snapshots: { every: 7 },
    on: {
      async add(self, item: number) {
        await self.persist('added', item)
        return [...self.state.items]
      },
      close: (self) => self.stop(),
    },
  })
}

export const list: ListDefinition = defineList('list')
export const book: ListDefinition = defineList('book')
