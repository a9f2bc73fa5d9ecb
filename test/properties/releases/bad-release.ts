// Generated apps go through a good, a broken and a good release, with kills. All acknowledged work takes effect once.
import { expect } from 'vitest'
import { z } from 'zod'
import { defineApp, defineEntity, defineWorkflow } from 'troupe'
import { seededRandom } from '../../../runtime/contracts/random.ts'

const breaks = ['throws', 'throws after its change', 'renamed', 'stricter schema', 'unstorable', 'asks late']
const handlers = ['h0', 'h1', 'h2']
const keys = ['a', 'b', 'c', 'd']

function release(hasEvents: boolean, broken: Record<string, string>) {
  const add = (self, id) => void (hasEvents ? self.persist('added', id) : self.state.ids.push(id))
  const [on, accepts] = [{}, {}]
  for (const name of handlers) {
    const how = broken[name]
    accepts[how === 'renamed' ? `${name}New` : name] = how === 'stricter schema' ? z.number() : z.string()
    on[how === 'renamed' ? `${name}New` : name] = async (self, id) => {
      if (how !== 'throws') add(self, how === 'unstorable' ? () => id : id)
      if (how?.startsWith('throws')) self.state.missing.field = id
      if (how === 'asks late') await self.entity(list, 'other').ask('ids')
    }
  }
  const list: any = defineEntity('list', {
    state: () => ({ ids: [] as string[] }),
    ...(hasEvents && { events: { added: (state, id) => void state.ids.push(id) } }),
    accepts,
    on: {
      ...on,
      tell: (self, { to, name, id }) => self.entity(list, to).tell(name, id, { reliable: true }),
      timer: (self, { name, id, ms }) => self.after(ms, name, id, { durable: true, key: id }),
      ids: ({ state }) => state.ids,
    },
  } as never)
  const job = defineWorkflow('job', async (flow: any, { kind, from, to, name, id, ms }) => {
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
  return { list, job, app: defineApp({ name: 'lists', entities: [list, job] }) }
}

export async function playBadRelease(store, seed: number) {
  const random = seededRandom(`bad release ${seed}`)
  const pick = <T>(all: readonly T[]) => all[random.integer(all.length)]!
  const requests: any[] = []
  let current
  const ask = (type, key, name, payload?, idempotencyKey?) =>
    store.through(
      (pick<any>(store.nodes()).entity(current[type], key) as any).ask(name, payload, {
        retry: true,
        idempotencyKey,
      }),
    )
  const send = (request) =>
    ['tell', 'timer'].includes(request.kind)
      ? ask('list', request.from, request.kind, request, request.id)
      : ask('job', request.id, 'start', request)
  const countStuck = () => store.nodes().reduce((sum, node) => sum + node.entityManager.stuck.count, 0)

  const broken = Object.fromEntries(
    handlers.map((name, index) => [name, breaks[(seed + 2 * index) % breaks.length]!]),
  )
  const hasEvents = random.next() < 0.5
  const refused: any[] = []
  for (const faults of [{}, broken, {}]) {
    current = release(hasEvents, faults)
    await store.deploy(current.app)
    for (const request of refused.splice(0)) await send(request)
    for (let count = 0; count < 24; count++) {
      const request = {
        id: `r${requests.length}`,
        kind: pick(['tell', 'tell', 'timer', 'ask', 'transact']),
        from: pick(keys),
        to: pick(keys),
        name: pick(handlers),
        ms: pick([0, 1_000, 15_000]),
      }
      requests.push(request)
      await send(request).catch((error) =>
        faults === broken ? refused.push(request) : Promise.reject(error),
      )
      if (count === 12) await store.deploy(current.app, [pick(store.names)])
    }
    if (faults !== broken) continue
    await store.advance(10_000)
    expect(countStuck()).toBeGreaterThan(0)
  }
  await store.advance(70_000)

  const receiversOf = ({ kind: how, from, to }) => ({ timer: [from], transact: [from, to] })[how] ?? [to]
  for (const key of keys) {
    const ids: string[] = await ask('list', key, 'ids')
    const expected: string[] = requests.flatMap((one) =>
      receiversOf(one).flatMap((to) => (to === key ? one.id : [])),
    )
    expect(ids.toSorted()).toEqual(expected.toSorted())
    for (const from of keys) {
      const told = requests
        .filter((one) => one.kind === 'tell' && one.from === from && one.to === key)
        .map(({ id }) => id)
      expect(ids.filter((id) => told.includes(id))).toEqual(told)
    }
  }
  for (const { id } of requests.filter((one) => ['ask', 'transact'].includes(one.kind)))
    expect(await ask('job', id, 'status')).toMatchObject({ status: 'completed' })
  expect(countStuck()).toBe(0)
}
