// Only an entity's own committed messages change its state.
import { expect, test, vi } from 'vitest'
import { defineActor, defineEntity, Fault } from 'troupe'
import { startTestNode } from 'troupe/testing'

const idleMs = 600_000

test('constants, payloads, index and retained references do not reach the state', async () => {
  const pro = { seats: 5 }
  let retained
  const tenant = defineEntity('tenant', {
    state: () => ({ plan: { seats: 5 }, log: [1, 2] }),
    index: ({ log }) => ({ latest: log.pop() }),
    on: {
      subscribe: ({ state }) => void (retained = Object.assign(state, { plan: pro })),
      adopt: ({ state }, plan: typeof pro) => void (state.plan = plan).seats++,
      add({ state }, count: number) {
        if ((state.plan.seats += count) > 50) throw new Fault('seats-exceeded', 'Too many')
      },
      get: ({ state }) => state,
    },
  })
  await using node = await startTestNode({ strict: false })
  const refs: any[] = ['a', 'b', 'c', 'd'].map((key) => node.entity(tenant, key))
  for (const ref of refs.slice(0, 2)) await ref.ask('subscribe')
  retained.log.push(3)
  await expect(refs[0].ask('add', 99)).rejects.toThrow('Too many')
  await refs[2].ask('adopt', pro)
  await node.transact([refs[3]], (one: any) => one.ask('subscribe').then(() => one.ask('add', 2)))
  for (const ms of [0, idleMs]) {
    await node.advance(ms)
    expect(await Promise.all(refs.map((ref) => ref.ask('get')))).toEqual(
      [5, 5, 6, 7].map((seats) => ({ plan: { seats }, log: [1, 2] })),
    )
  }
  expect(pro).toEqual({ seats: 5 })
})

const thread = defineEntity('thread', {
  state: () => ({ posts: [] as number[] }),
  events: { posted: (state, posts: number[]) => void state.posts.push(...posts) },
  snapshots: { every: 2 },
  index: ({ posts }) => ({ latest: posts.pop() }),
  readOnly: ['oldest'],
  on: {
    post: (self, posts: number[]) => self.persist('posted', posts),
    oldest: ({ state }) => (state.posts as number[]).shift(),
    all: ({ state }) => state.posts,
  },
})

test.each([3, 1_000])('index and readers cannot change a state with events and %i values', async (length) => {
  await using node = await startTestNode({ strict: false })
  const [ref, posts] = [node.entity(thread, 'one'), Array.from({ length }, (_, index) => index)]
  await ref.ask('post', posts)
  expect(await ref.ask('oldest')).toBe(0)
  await ref.ask('post', [-1])
  expect((await node.query(thread, {})).rows[0]?.fields).toEqual({ latest: -1 })
  await node.advance(idleMs)
  expect(await ref.ask('all')).toEqual([...posts, -1])
})

test('strict mode names the code that changes a state outside an event, once', async () => {
  await using node = await startTestNode()
  const emit = vi.spyOn(node.runtime.host.events, 'emit')
  for (const key of ['one', 'two'])
    for (const name of ['post', 'all', 'oldest']) await (node.entity(thread, key) as any).ask(name, [1])
  const warnings = emit.mock.calls
    .filter(([type]) => type === 'log')
    .map(([, , line]: any) => line.message.split(' changed')[0])
  expect(warnings).toEqual(['The function "index"', 'The read-only handler "oldest"'])
})

test('a refused payload does not end the check of later events', async () => {
  const sum = defineActor('sum', {
    state: () => ({ total: 0 }),
    events: { added: (state, { line }: any) => void (state.total += line.amount) },
    on: { add: (self, event) => self.persist('added', event), get: ({ state }) => state.total },
  })
  await using node = await startTestNode({ strict: false })
  const ref = node.entity(sum, 'one')
  await ref.ask('add', { line: { amount: 1 } })
  await expect(ref.ask('add', { line: { amount: 1 }, link: new WeakMap() })).rejects.toMatchObject({
    code: 'payload-unencodable',
  })
  await expect(ref.ask('add', {})).rejects.toMatchObject({ code: 'event-failed' })
  await node.advance(idleMs)
  expect(await ref.ask('get')).toBe(1)
})
