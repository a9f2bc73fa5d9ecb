// A refused reliable message is stored until it is replayed, discarded or erased, and its replay takes effect once.
import { describe, expect, test, vi } from 'vitest'
import { defineActor, defineApp, defineEntity, Fault } from 'troupe'
import { startTestNode } from 'troupe/testing'
import { simulatedStore, storeKinds } from '../../properties/releases/stores.ts'

const frozen = () => new Fault('wallet-frozen', 'This wallet is frozen')
const wallet: any = defineEntity('wallet', {
  state: () => ({ credits: [] as number[], isFrozen: false }),
  on: {
    freeze: ({ state }, isFrozen) => void (state.isFrozen = isFrozen),
    credit({ state }, payload: any) {
      state.credits.push(payload.amount)
      payload.amount = 'changed by an attempt'
      if (state.isFrozen) throw frozen()
    },
    close: (self) => self.forget(),
    credits: ({ state }) => state.credits,
  },
})
const agent: any = defineEntity('agent', {
  state: () => ({}),
  on: {
    async credit(self: any, { amount }: any) {
      await self.entity(wallet, 'fees').ask('credit', { amount: 1 })
      await self.entity(wallet, 'ada').ask('credit', { amount })
    },
  },
})
const till: any = defineActor('till', {
  durable: 'state',
  state: () => ({}),
  on: { credit: () => Promise.reject(frozen()) },
})
const types = { wallet, agent, till }
const shop: any = defineEntity('shop', {
  state: () => ({}),
  on: {
    refund(self: any, { type = 'wallet', user, amounts }: any) {
      for (const amount of amounts)
        self.entity(types[type], user).tell('credit', { amount }, { reliable: true })
    },
    close: (self) => self.forget(),
  },
})
const app = defineApp({ name: 'shop', entities: [wallet, shop] })

describe.each(storeKinds)('on %s', (kind) => {
  test('letters outlast restarts and forget, and end by replay, discard or erasure', async () => {
    await using store = simulatedStore(kind, 1)
    const ask = (type, key, name, payload?) =>
      store.through(store.nodes()[0].entity(type, key).ask(name, payload, { retry: true }))
    const call = (name, input = {}, at = -1): Promise<any> =>
      store.through(store.nodes().at(at).apps.call(name, input))
    const listed = async () => (await call('dead', { reason: 'handler-failed' })).letters
    const users = ['ada', 'bob', 'cy', 'di', 'ed', 'flo']
    await store.deploy(app)
    for (const user of users) {
      await ask(wallet, user, 'freeze', true)
      await ask(shop, 'main', 'refund', { user, amounts: [1, 2, 3] })
    }
    await store.advance(5_000)
    expect(await call('dead')).toMatchObject({ stored: 18, kept: 18 })
    await ask(shop, 'main', 'close')
    await ask(wallet, 'flo', 'close')

    await store.deploy(app)
    await store.advance(20_000)
    const letters = await listed()
    expect(letters).toHaveLength(18)
    for (const node of store.nodes()) expect(node.entityManager.register.resident).toBe(0)
    const [first, second] = letters.filter(({ path }) => path === 'wallet/ada')
    expect(first).toMatchObject({ from: 'shop/main', message: 'credit', payload: { amount: 1 } })
    await expect(call('dead', { replay: first.id })).rejects.toMatchObject({ code: 'wallet-frozen' })
    expect(await call('dead', { path: 'wallet/bob', replay: 'all' })).toMatchObject({
      failed: 3,
      replayed: [],
    })

    for (const user of users) await ask(wallet, user, 'freeze', false)
    const nodes = [...store.nodes(), store.nodes()[0]]
    const replays = await store.through(
      Promise.allSettled(nodes.map((node) => node.apps.call('dead', { replay: first.id }))),
    )
    expect(replays.filter(({ status }) => status === 'fulfilled')).toHaveLength(1)
    expect(await call('dead discard', { id: second.id })).toMatchObject({ count: 1 })
    await expect(call('dead', { replay: second.id })).rejects.toMatchObject({ code: 'letter-unknown' })
    await expect(call('dead discard')).rejects.toMatchObject({ code: 'argument-invalid' })
    expect(await call('dead discard', { path: 'wallet/cy' })).toMatchObject({ count: 3 })
    expect(await call('erase', { actor: 'wallet/di' })).toMatchObject({ isComplete: true })

    for (const name of store.names) await store.deploy(app, [name])
    await store.advance(20_000)
    for (const name of store.names.slice(1)) await store.through(store.nodes()[0].admin.drain(name))
    await store.advance(20_000)
    expect((await call('dead', { path: 'wallet', node: 'a' }, 0)).stored).toBe(10)
    expect((await call('dead', { path: 'wallet', replay: 'all' }, 0)).replayed).toHaveLength(10)
    await store.deploy(app)
    await store.advance(20_000)
    expect(await listed()).toEqual([])
    const credits = await Array.fromAsync(users, (user) => ask(wallet, user, 'credits'))
    expect(credits).toEqual([[1, 3], [1, 2, 3], [], [], [1, 2, 3], [1, 2, 3]])
  })

  test.each([1, 2, 3])('each refund arrives once if nodes are killed meanwhile, seed %i', async (seed) => {
    await using store = simulatedStore(kind, seed)
    const ask = (type, key, name, payload?) =>
      store.through(store.nodes()[0].entity(type, key).ask(name, payload, { retry: true }))
    const replayAll = () => store.nodes()[0].apps.call('dead', { path: 'wallet', replay: 'all' })
    const kill = async (round: number) => {
      await store.advance((seed * 7 + round * 3) % 13)
      await store.deploy(app, [store.names[(seed + round) % store.names.length]])
    }
    const amounts = Array.from({ length: 20 }, (_, n) => n)
    const users = ['ada', 'bob', 'cy']
    await store.deploy(app)
    for (const [round, user] of users.entries()) {
      await ask(wallet, user, 'freeze', true)
      await ask(shop, 'main', 'refund', { user, amounts })
      await kill(round)
      await ask(wallet, user, 'freeze', false)
      replayAll().catch(() => {})
      await kill(round + 1)
    }
    await store.advance(90_000)
    await store.through(replayAll())
    for (const user of users)
      expect((await ask(wallet, user, 'credits')).toSorted((a, b) => a - b)).toEqual(amounts)
    expect((await store.through<any>(store.nodes()[0].apps.call('dead', {}))).stored).toBeUndefined()
  })
})

async function setUp(refund: object = { user: 'ada', amounts: [30] }, prepare = (_host: any) => {}) {
  const node: any = await startTestNode()
  for (const type of [wallet, agent, till, shop]) node.entities(type)
  prepare(node.runtime.host)
  await node.entity(wallet, 'ada').ask('freeze', true)
  await node.entity(shop, 'main').ask('refund', refund)
  await node.advance(500)
  return {
    node,
    ask: (key: string, name: string, payload?: unknown) => node.entity(wallet, key).ask(name, payload),
    dead: (input = {}) => node.apps.call('dead', input),
    [Symbol.asyncDispose]: () => node.stop(),
  }
}

/** Makes the writes to the streams of letters fail until the result is restored. */
function breakStreams({ durability: { journal } }: any) {
  const recover = journal.recover.bind(journal)
  return vi
    .spyOn(journal, 'recover')
    .mockImplementation((id: any, ...rest) =>
      id.includes('$dead') ? Promise.reject(new Fault('journal-failed', 'No disk')) : recover(id, ...rest),
    )
}

test('an interrupted write or deletion of a letter is finished later, also after forget', async () => {
  let broken: any
  await using t = await setUp(undefined, (host) => (broken = breakStreams(host)))
  await t.ask('ada', 'close')
  broken.mockRestore()
  await t.node.advance(120_000)
  const [{ id }] = (await t.dead()).letters
  broken = breakStreams(t.node.runtime.host)
  expect((await t.dead({ replay: id })).replayed).toEqual([id])
  await expect(t.dead({ replay: id })).rejects.toMatchObject({ code: 'journal-failed' })
  broken.mockRestore()
  await t.node.advance(120_000)
  expect([(await t.dead()).letters, await t.ask('ada', 'credits')]).toEqual([[], [30]])
})

test('a replay repeats the ask that was refused, and not the ask before it', async () => {
  await using t = await setUp({ type: 'agent', user: 'one', amounts: [30] })
  await t.node.advance(3_600_000)
  await t.ask('ada', 'freeze', false)
  expect((await t.dead({ path: 'agent', replay: 'all' })).replayed).toHaveLength(1)
  expect([await t.ask('fees', 'credits'), await t.ask('ada', 'credits')]).toEqual([[1], [30]])
})

test('the letter of an actor can be discarded, but not replayed', async () => {
  await using t = await setUp({ type: 'till', user: 'one', amounts: [30] })
  const [{ id }] = (await t.dead()).letters
  await expect(t.dead({ replay: id })).rejects.toMatchObject({ code: 'retry-conflict' })
  expect(await t.node.apps.call('dead discard', { id })).toMatchObject({ count: 1 })
})

test('more letters than a page are all listed, and replayed in order', async () => {
  const amounts = Array.from({ length: 1_100 }, (_, n) => n)
  await using t = await setUp({ user: 'ada', amounts })
  await t.node.advance(5_000)
  expect(await t.dead({ limit: 1 })).toMatchObject({
    stored: 1_100,
    letters: [{ payload: { amount: 1_099 } }],
  })
  expect(t.node.runtime.cellAt('wallet/ada').extras.durable.deliveryState.timerCount).toBe(0)
  await t.ask('ada', 'freeze', false)
  await t.dead({ replay: 'all' })
  expect(await t.ask('ada', 'credits')).toEqual(amounts)
})
