import { describe, expect, test } from 'vitest'
import { defineApp, defineEntity, defineWorkflow } from 'troupe'
import { startTestNode } from 'troupe/testing'
import { TestCluster } from '../../../scenarios/testing/test-cluster.ts'
import { serveInProcess } from '../../support/serve.ts'

const unknown = { code: 'entity-unknown' }

describe.each([false, true])('with events: %s', (hasEvents) => {
  const define = (options = { creates: ['register'] }, handlers = {}) => {
    const account = defineEntity('account', {
      ...options,
      state: () => ({ balance: 0 }),
      ...(hasEvents && { events: { credited: (state, amount: number) => void (state.balance += amount) } }),
      index: (state) => state,
      view: (state) => state,
      readOnly: ['balance'],
      on: {
        register(_, isBroken) {
          if (isBroken) throw new TypeError('a bug')
        },
        credit: (self, amount: number) =>
          void (hasEvents ? self.persist('credited', amount) : (self.state.balance += amount)),
        creditLater: (self) => self.after(60_000, 'credit', 7, { durable: true }),
        pay: (self, to) => self.entity(account, to).tell('credit', 5, { reliable: true }),
        balance: ({ state }) => state.balance,
        close: (self) => self.forget(),
        ...handlers,
      },
    })
    return account
  }

  test('an entity exists from its creation until forget, and stores nothing before', async () => {
    await using node = await startTestNode()
    const account = define({
      creates: ['register'],
      started: (self) => self.after(1_000, 'credit', 100, { durable: true }),
    })
    const ada = node.entity(account, 'ada')
    await expect(ada.ask('register', true)).rejects.toThrow('a bug')
    await expect(ada.ask('credit', 1, { idempotencyKey: 'k' })).rejects.toMatchObject(unknown)
    await expect(ada.ask('balance')).rejects.toMatchObject(unknown)
    expect(await node.runtime.host.durability.journal.head(ada.path)).toBeUndefined()
    await Promise.all([ada.ask('register'), ada.ask('credit', 1, { idempotencyKey: 'k' })])
    await node.advance(2_000)
    expect(await ada.ask('balance')).toBe(101)
    ada.tell('creditLater')
    ada.tell('close')
    await expect(ada.ask('credit', 1)).rejects.toMatchObject(unknown)
  })

  test('transactions and workflows are refused, and a reliable message is listed until its receiver exists', async () => {
    await using node = await startTestNode()
    const account = define()
    const [ada, bob, eve] = ['ada', 'bob', 'eve'].map((key) => node.entity(account, key))
    await expect(
      node.transact([ada, bob], async (a, b) => [await a.ask('register'), await b.ask('credit', 1)]),
    ).rejects.toMatchObject(unknown)
    await expect(ada.ask('balance')).rejects.toMatchObject(unknown)
    await node.transact([ada, bob], async (a, b) => [
      await a.ask('register'),
      await b.ask('register'),
      await b.ask('balance'),
    ])
    const run = node.entity(
      defineWorkflow('payout', (flow) => flow.ask(account, 'eve', 'credit', 1)),
      'one',
    )
    await Promise.all([run.ask('start'), ada.ask('pay', 'eve')])
    await node.advance(5_000)
    expect(await run.ask('status')).toMatchObject({ status: 'failed', fault: unknown })
    expect(node.entityManager.stuck.itemsOf(ada.path)).toMatchObject([{ key: eve.path, fault: unknown }])
    expect((await node.query(account)).rows.map(({ key }) => key)).toEqual(['ada', 'bob'])
    await eve.ask('register')
    await node.advance(30_000)
    expect(await eve.ask('balance')).toBe(5)
  })

  test("a workflow's refused ask leaves nothing once no duplicate can arrive", async () => {
    await using node = await startTestNode()
    const account = define()
    const payout = defineWorkflow('payout', (flow) => flow.ask(account, 'eve', 'credit', 1))
    await node.entity(payout, 'one').ask('start')
    await node.advance(5_000)
    const isDeleted = async () => (await node.runtime.host.durability.journal.head('account/eve')).isEnded
    expect(await isDeleted()).toBe(false)
    await node.advance(660_000)
    expect(await isDeleted()).toBe(true)
  })

  test('a connection that ends after forget does not bring the entity back', async () => {
    const account = define(
      { creates: ['register'], connections: {} },
      {
        disconnected(self) {
          void (hasEvents ? self.persist('credited', 1) : self.state.balance++)
          self.after(60_000, 'credit', 7, { durable: true })
        },
      },
    )
    const access = { account: { role: 'user', presence: true } }
    await using service = await serveInProcess({
      apps: [defineApp({ name: 'bank', entities: [account], access })],
    })
    const ada = service.client().entity('account', 'ada')
    await ada.ask('register')
    const seat = ada.presence()
    await seat.caughtUp()
    await ada.ask('close')
    await expect.poll(() => seat.state.error?.details?.code).toBe(4410)
    seat.close()
    await expect(ada.ask('credit', 1)).rejects.toMatchObject(unknown)
    await ada.ask('register')
    expect(await ada.ask('balance')).toBe(0)
  })

  test('what an earlier release has stored exists, and so does an unchanged state after a restart', async () => {
    await using cluster = new TestCluster()
    const deploy = async (account) => {
      if (cluster.running.length > 0) cluster.kill('a')
      const { node } = await cluster.start('a', { apps: [defineApp({ name: 'bank', entities: [account] })] })
      return (key, name, payload) =>
        cluster.through(node.entity(account, key).ask(name, payload, { retry: true }))
    }
    let ask = await deploy(define({}))
    await ask('state', 'credit', 3)
    await ask('timer', 'creditLater')
    ask = await deploy(define())
    await ask('new', 'register')
    await cluster.advance(61_000)
    ask = await deploy(define())
    expect([
      await ask('state', 'balance'),
      await ask('timer', 'balance'),
      await ask('new', 'balance'),
    ]).toEqual([3, 7, 0])
  })

  test('clients get 404 before the creation and after an erasure', async () => {
    const access = { account: { role: 'user', watch: true } }
    await using service = await serveInProcess({
      apps: [defineApp({ name: 'bank', entities: [define()], access })],
    })
    const post = async (action, message) => {
      const body = JSON.stringify({ path: 'account/ada', message, payload: 0 })
      return (await service.fetch(`/api/v1/actors/${action}`, { method: 'POST', body })).status
    }
    const watch = service.client().entity('account', 'ada').watch()
    await watch.caughtUp()
    expect([await post('ask', 'credit'), await post('tell', 'credit'), watch.state.error.code]).toEqual([
      404,
      404,
      unknown.code,
    ])
    await post('tell', 'register')
    expect(await post('ask', 'credit')).toBe(200)
    await watch.caughtUp()
    expect(watch.state.value).toEqual({ balance: 0 })
    await service.call('erase', { actor: 'account/ada' })
    expect(await post('ask', 'credit')).toBe(404)
  })
})
