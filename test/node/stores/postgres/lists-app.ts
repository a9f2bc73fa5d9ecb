// An app of durable append-only lists, whose replies show the order of all writes.
import { defineActor, defineApp, defineCommand, param } from 'troupe'

const defineList = (name: string) =>
  defineActor(name, {
    state: () => ({ items: [] as string[] }),
    events: { added: (state, item: string) => void state.items.push(item) },
    on: {
      async add(self, item: string) {
        await self.persist('added', item)
        return self.state.items.length - 1
      },
      addAfter: (self, delayMs: number) => void self.after(delayMs, 'add', 'timer', { durable: true }),
      items: (self) => [...self.state.items],
    },
  })

export const list = defineList('list')
export const rootList = defineList('root-list')

export const app = defineApp({
  name: 'lists',
  entities: [list],
  singletons: { shared: rootList },
  commands: [
    defineCommand({
      name: 'list ask',
      summary: 'Send a request to a list.',
      role: 'admin',
      risk: 'low',
      parameters: {
        path: param.text('actor'),
        message: param.text('handler'),
        payload: param.option(param.json<{ value: unknown }>('argument')),
      },
      run: async ({ path, message, payload }, { node }) => ({
        reply: await node.lookup(path).ask(message, payload?.value),
      }),
    }),
  ],
})
