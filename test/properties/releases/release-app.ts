// One release of the app of `bad-release.ts`. Its URL describes it, so that worker threads can load it too.
import { z } from 'zod'
import { defineApp, defineEntity, defineWorkflow } from 'troupe'

const [hasEvents, broken] = JSON.parse(decodeURIComponent(new URL(import.meta.url).search.slice(1)))

/** A simulation replaces it. */
export const loops = { block: (_host) => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0) }

export const invoices = defineEntity('invoices', {
  state: () => ({ ids: [] }),
  on: { add: ({ state }, id) => void state.ids.push(id), ids: ({ state }) => state.ids },
})

const add = (self, id) => void (hasEvents ? self.persist('added', id) : self.state.ids.push(id))
const [on, accepts] = [{}, {}]
for (const name of ['h0', 'h1', 'h2']) {
  const how = broken[name]
  accepts[how === 'renamed' ? `${name}New` : name] = how === 'stricter schema' ? z.number() : z.string()
  on[how === 'renamed' ? `${name}New` : name] = async (self, id) => {
    if (how === 'asks a random key') {
      await self.entity(invoices, `k${Math.floor(8 * self.random())}`).ask('add', id)
      self.state.missing.field = id
    }
    if (how === 'breaks its index') add(self, null)
    if (how === 'loops') loops.block(self.ref.host)
    if (how === 'loops' || how === 'hangs') await new Promise(() => {})
    if (how !== 'throws') add(self, how === 'unstorable' ? () => id : id)
    if (how?.startsWith('throws')) self.state.missing.field = id
    if (how === 'asks late') await self.entity(list, 'other').ask('ids')
  }
}
export const list: any = defineEntity('list', {
  state: () => ({ ids: [] as string[] }),
  ...(hasEvents && { events: { added: (state, id) => void state.ids.push(id) } }),
  ...(Object.values(broken).includes('breaks its index') && {
    index: ({ ids }) => ({ letters: ids.reduce((sum, id) => sum + id.length, 0) }),
  }),
  accepts,
  on: {
    ...on,
    tell: (self, { to, name, id }) => self.entity(list, to).tell(name, id, { reliable: true }),
    timer: (self, { name, id, ms }) => self.after(ms, name, id, { durable: true, key: id }),
    ids: ({ state }) => state.ids,
  },
} as never)
export const job = defineWorkflow('job', async (flow: any, { kind, from, to, name, id, ms }) => {
  await flow.sleep('wait', ms)
  if (kind === 'ask') return await flow.ask(list, to, name, id)
  return await flow.transact(
    'both',
    [
      [list, from],
      [list, to],
    ],
    (...both) => Promise.all(both.map((one) => one.ask(name, id))),
  )
})
export const app = defineApp({ name: 'lists', entities: [list, job, invoices] })
