// An entity with a large state, in two releases. The second has an upgrade that reorders the list, and a new field.
import { defineEntity, Fault } from 'troupe'
import { change, initial, textOf } from './changes.ts'

/** What handlers have kept of earlier states. */
const kept = new Map<string, any>()

export function upgraded(old: any): any {
  old.list = old.list.toReversed()
  return Object.assign(old, { added: 1 })
}

export function release(version: number): any {
  const box = defineEntity('box', {
    version,
    state: () => ({ ...initial(), ...(version > 1 && { added: 1 }) }),
    ...(version > 1 && { upgrade: upgraded }),
    index: (state: any) => ({ n: state.n, length: state.list.splice(0).length }),
    view: (state: any) => textOf(state),
    readOnly: ['look'],
    on: {
      change(self: any, seed: number) {
        if (kept.has(self.path)) kept.get(self.path).n = 666
        const isAccepted = change(self.state, seed, (key) => self.entity(box, key))
        kept.set(self.path, self.state.list[0])
        if (!isAccepted) throw new Fault('change-refused', 'Undone')
      },
      count: ({ state }: any) => ++state.n,
      text: ({ state }: any) => textOf(state),
      look: ({ state }: any) => textOf(state),
    },
  })
  return box
}
