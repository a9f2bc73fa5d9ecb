// Definitions that the pattern tests load in other threads and nodes.
import { defineActor, definePool, defineWorkflow, topic } from '../../../../index.ts'

export const news = topic<number>('news/josé 📰')
export const gates = new Map<string, Promise<void>>()

export const worker = defineActor('worker', {
  state: () => [] as number[],
  on: {
    who: (self, _key?: string) => self.path,
    node: (self) => self.node.name,
    async hold(self, gate: string) {
      await gates.get(gate)
      return self.path
    },
    async *count(_, upTo: number) {
      for (let index = 0; index < upTo; index++) yield index
    },
    crash() {
      throw new Error('boom')
    },
    say: (self, level: 'debug' | 'warn') => self.log[level]('hello', { big: 1n }),
    subscribe: (self) => news.subscribe(self),
    unsubscribe: (self) => news.unsubscribe(self),
    publish: (self, message: number) => news.publish(self, message),
    published: (self, { message }) => void self.state.push(message),
    received: (self) => [...self.state],
  },
})

export const spread = definePool('spread', { worker, size: 4, routing: 'least-busy', place: 'anywhere' })

export const movable = defineWorkflow(
  'movable',
  async (flow) => await flow.step('work', ({ attempt }) => (attempt === 1 ? new Promise(() => {}) : attempt)),
)
