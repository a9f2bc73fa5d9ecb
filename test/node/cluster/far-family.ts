// Test actors with remote children.
import { defineActor, Fault } from 'troupe'

export const worker = defineActor('worker', {
  state: () => ({ done: 0 }),
  on: {
    work(self, amount: number) {
      self.state.done += amount
      return self.state.done
    },
    fail() {
      throw new Error('a bug')
    },
    refuse(_self, code: string) {
      throw new Fault(code, 'Cannot work: no wish to', { hint: 'Ask another one.' })
    },
  },
})

/** Starts one child on a given node, or anywhere. */
export const boss = defineActor('boss', {
  state: (node: string) => ({ node }),
  supervision: {
    directives: [
      { code: 'hand-tired', directive: 'restart' },
      { code: 'hand-gone', directive: 'stop' },
    ],
  },
  async started(self) {
    const { node } = self.state
    await self.start(worker, { name: 'hand', place: node === '' ? 'anywhere' : { node } })
  },
  on: {
    children: (self) => self.children.map(({ path }) => path),
    work: async (self, amount: number) => await self.children[0]?.ask('work', amount),
    dismiss(self) {
      const [hand] = self.children
      if (hand !== undefined) self.stop(hand)
    },
  },
})

/** Starts one child per node under one-for-all. */
export const group = defineActor('group', {
  state: (nodes: readonly string[]) => ({ nodes }),
  supervision: { strategy: 'one-for-all' },
  async started(self) {
    for (const node of self.state.nodes)
      await self.start(worker, { name: `${self.path}-${node}`, place: { node } })
  },
  on: {},
})
