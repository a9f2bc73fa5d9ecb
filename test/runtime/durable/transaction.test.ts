// Transactions on one node: effects, misuse, keys, workflows, and a crash at every record.
import { stopForHandoff } from '../../../node/hosting/shard-handoff/handoff-stop.ts'
import { quiesce } from '../../../runtime/migration/quiesce.ts'
import { describe, expect, test } from 'vitest'
import { defineActor, defineEntity, defineWorkflow, Fault } from 'troupe'
import { startTestNode } from 'troupe/testing'

const told: string[] = []
const handlers = (change) => ({
  add(self, amount: number) {
    change(self, amount)
    if (self.state.balance < 0) throw new Fault('funds-insufficient', 'Not enough money')
    return self.state.balance
  },
  announce(self) {
    self.entity(account, 'log').tell('hear', 'reliable', { reliable: true })
    self.after(10, 'hear', 'timer', { durable: true })
  },
  whisper: (self) => self.entity(account, 'log').tell('hear', 'plain'),
  hear: (_, what: string) => void told.push(what),
  stir(self) {
    self.entity(account, 'log').tell('hear', 'plain')
    self.after(10, 'hear', 'timer', { durable: false })
    self.after(10, 'hear', 'cancelled', { key: 'other', durable: false })
    self.cancel('other')
    self.task(() => 'done', { done: 'ended', failed: 'ended' })
  },
  ended: (self, { value, fault }) => void told.push(`${value ?? fault.code} for ${self.metadata.caller}`),
  balance: (self) => self.state.balance,
  who: (self) => self.metadata.caller,
  close: (self) => self.forget(),
  peek: (self) => self.entity(account, 'log').ask('balance'),
  direct: (self) => self.node.transact([self.ref], () => 1),
  inTask: (self) =>
    void self.task(() => self.node.transact([self.ref, self.entity(account, 'bob')], move(1))),
  later: (self) => void (self.state.token = self.defer()),
  answer: (self, text: string) => void self.reply(self.state.token, text),
  async dawdle(self, turns: number) {
    change(self, 1)
    for (let turn = 0; turn < turns; turn++) await Promise.resolve()
    self.entity(account, 'log').tell('hear', 'late', { reliable: true })
  },
  hang: () => new Promise(() => {}),
})
const common = { state: () => ({ balance: 10 }), readOnly: ['balance'], index: (state) => state }
const account = defineEntity('account', {
  ...common,
  on: handlers((self, amount) => (self.state.balance += amount)),
})
const ledger = defineEntity('ledger', {
  ...common,
  events: { added: (state, amount: number) => void (state.balance += amount) },
  started() {},
  on: handlers((self, amount) => self.persist('added', amount)),
})
const move = (amount: number) => async (from, to) => (
  await to.ask('add', amount),
  await from.ask('add', -amount)
)
const codeOf = (work) =>
  work.then(
    () => 'done',
    (fault) => fault.code ?? fault.message,
  )

async function bank(type = account, options = {}) {
  const node = await startTestNode(options)
  const pair = [node.entity(type, 'ada'), node.entity(type, 'bob')]
  told.length = 0
  const balances = () => Promise.all(pair.map((one) => one.ask('balance')))
  return { node, pair, balances, [Symbol.asyncDispose]: () => node.stop() }
}

describe.each([account, ledger])('$name', (type) => {
  test('commits or undoes states, messages and timers together', async () => {
    await using at = await bank(type)
    const { node, pair } = at
    const loudly = (amount) => async (from, to) => {
      void to.ask('announce')
      void to.ask('whisper')
      return await move(amount)(from, to).catch(() => 'caught')
    }
    expect(await codeOf(node.transact(pair, loudly(11)))).toBe('funds-insufficient')
    await node.advance(100)
    expect([await at.balances(), told]).toEqual([[10, 10], []])
    expect(await node.transact(pair, loudly(4))).toBe(6)
    expect((await node.query(type)).rows.map(({ fields }) => fields.balance)).toEqual([6, 14])
    await node.advance(100)
    expect(told.toSorted()).toEqual(['plain', 'reliable', 'timer'])
    await node.transact(pair, (...all) => Promise.all(all.map((one) => one.ask('close'))))
    expect([await at.balances(), (await node.query(type)).rows]).toEqual([[10, 10], []])
  })

  test('the command state shows only committed changes', async () => {
    await using at = await bank(type)
    const { node, pair } = at
    await node.transact(pair, move(1))
    const end = Promise.withResolvers()
    const moved = node.transact(pair, (from, to) => move(4)(from, to).then(() => end.promise))
    await node.settle()
    const shown = async () => (await node.apps.call('state', { actor: pair[1].path })).state
    expect(await shown()).toEqual({ balance: 11 })
    end.resolve()
    await moved
    expect(await shown()).toEqual({ balance: 15 })
  })

  test('opposite orders do not deadlock, and every reader sees the same total', async () => {
    await using at = await bank(type)
    const { node, pair } = at
    const totals = Array.from({ length: 100 }, (_, round) => {
      void node.transact(round % 2 === 0 ? pair : pair.toReversed(), move(3), { idempotencyKey: `k${round}` })
      return node.transact(
        pair,
        async (a, b) => Number(await a.ask('balance')) + Number(await b.ask('balance')),
      )
    })
    expect(new Set(await Promise.all(totals))).toEqual(new Set([20]))
    expect(await node.transact(pair, move(3), { idempotencyKey: 'k0' })).toBe(7)
    expect(await node.transact([pair[0], pair[0]], move(5))).toBe(10)
    expect(await at.balances()).toEqual([10, 10])
  })

  const crashes = [1, 2, 3, 4].flatMap((record) =>
    [true, false].flatMap((isStored) => [[0], [1], [0, 1]].map((victims) => ({ record, isStored, victims }))),
  )
  test.each(crashes)(
    'a crash of $victims at record $record (stored: $isStored)',
    async ({ record, isStored, victims }) => {
      await using at = await bank(type)
      const { node, pair } = at
      const { journal } = node.runtime.host.durability
      const append = journal.append.bind(journal)
      let count = 0
      journal.append = (written, done) => {
        if (written.id.endsWith('/log') || ++count !== record) return append(written, done)
        const crash = () => {
          for (const victim of victims) pair[victim].kill()
          done(new Fault('journal-failed', 'The disk failed', { outcome: 'unknown' }))
        }
        return isStored ? append(written, crash) : queueMicrotask(crash)
      }
      const run = () =>
        node.transact(pair, (from, to) => to.ask('announce').then(() => move(4)(from, to)), {
          idempotencyKey: 'k',
        })
      const first = codeOf(run())
      await node.advance(20_000)
      const isDecided = record > 2 || (record === 2 && isStored)
      expect([await at.balances(), told.toSorted()]).toEqual(
        isDecided
          ? [
              [6, 14],
              ['reliable', 'timer'],
            ]
          : [[10, 10], []],
      )
      expect((await first) === 'done').toBe(record > 2)
      for (const { path } of pair)
        expect(node.runtime.cellAt(path).extras.durable.deliveryState.timerCount).toBe(0)
      expect([await run(), await at.balances()]).toEqual([6, [6, 14]])
      const others = [node.entity(type, 'abe'), pair[1]]
      expect(await codeOf(node.transact(others, move(4), { idempotencyKey: 'k' }))).toBe('key-reused')
    },
  )
})

test('misuse gets a fault, and changes nothing', async () => {
  await using at = await bank()
  const { node, pair } = at
  const after = (work) =>
    node.transact(pair, (from, to) =>
      move(1)(from, to)
        .then(() => work(from))
        .catch(() => {}),
    )
  const actor = await node.spawn(defineActor('plain', { on: { add() {} } }), 'plain')
  const late = await node.transact(pair, (from) => from)
  for (const attempt of [
    () => after(() => node.entity(account, 'cyd').ask('add', 1)),
    () => after(() => pair[0].tell('add', 1)),
    () => after(() => node.transact(pair, move(1))),
    () => after((from) => from.ask('peek')),
    () => node.transact([pair[0], actor], move(1)),
    () => node.transact([], () => 1),
    () =>
      node.transact(
        Array.from({ length: 101 }, (_, key) => node.entity(account, `${key}`)),
        move(1),
      ),
    () => after((from) => from.ask('add', 1, { idempotencyKey: 'k' })),
    () => after((from) => from.ask('later')),
    () => pair[0].ask('direct'),
    () => late.ask('add', 1),
  ])
    expect(await codeOf(attempt()), String(attempt)).toBe('transaction-invalid')
  for (const overrun of [() => new Promise(() => {}), (from) => from.ask('hang')]) {
    const slow = codeOf(after(overrun))
    await node.advance(1_000)
    expect(JSON.stringify(await node.apps.call('why', { actor: pair[1].path }))).toMatch(
      /transaction \w+ of a program/,
    )
    await node.advance(4_000)
    expect(await slow).toBe('transaction-aborted')
  }
  expect(await at.balances()).toEqual([10, 10])
})

test('runs in a task, and in a workflow as its caller', async () => {
  await using at = await bank()
  const { node, pair } = at
  await pair[0].ask('inTask')
  await node.settle()
  const both = [
    [account, 'ada'],
    [account, 'bob'],
  ]
  const pay = defineWorkflow('pay', async (flow, second: number) => {
    await flow.transact('first', both, move(2), { compensate: (_, { transact }) => transact(both, move(-2)) })
    return await flow.transact('second', both, (from, to) => move(second)(from, to).then(() => to.ask('who')))
  })
  const run = async (amount) => {
    await node.entity(pay, `${amount}`).ask('start', amount, { metadata: { caller: 'eve' } })
    return await node.workflowResult(node.entity(pay, `${amount}`))
  }
  expect([await codeOf(run(50)), await at.balances()]).toEqual(['funds-insufficient', [9, 11]])
  expect([await run(3), await at.balances()]).toEqual(['eve', [4, 16]])
})

test('a decider that another node has replaced gives no verdict', async () => {
  await using at = await bank()
  await at.balances()
  const [decider] = at.pair
  await at.node.runtime.host.durability.journal.recover(decider.path, undefined, () => {})
  expect(await codeOf(decider.ask('$transaction', { id: 'decided elsewhere', type: 'verdict' }))).toBe(
    'journal-fenced',
  )
})

test('erasing the decider first completes what it has decided', async () => {
  await using at = await bank()
  const { node, pair } = at
  const { journal } = node.runtime.host.durability
  const append = journal.append.bind(journal)
  journal.append = (written, done) =>
    written.id === pair[1].path && written.seq === 2
      ? queueMicrotask(() => done(new Fault('journal-failed', 'The disk failed', { outcome: 'unknown' })))
      : append(written, done)
  const moved = node.transact(pair, move(4))
  await node.settle()
  journal.append = append
  await node.apps.describe('erase')
  await Promise.all([node.apps.call('erase', { actor: pair[0].path }), node.advance(10_000)])
  expect([await moved, await at.balances()]).toEqual([6, [10, 14]])
})

test('a deferred reply waits for the commit', async () => {
  await using at = await bank()
  const { node, pair } = at
  const waiting = codeOf(pair[1].ask('later'))
  const answering = (amount) => (from, to) => to.ask('answer', 'paid').then(() => move(amount)(from, to))
  expect(await codeOf(node.transact(pair, answering(50)))).toBe('funds-insufficient')
  await node.advance(5_000)
  expect(await waiting).not.toBe('done')
  expect(await Promise.all([pair[1].ask('later'), node.transact(pair, answering(1))])).toEqual(['paid', 9])
})

test('a handler that goes on after the abort sends nothing', async () => {
  await using at = await bank(ledger)
  for (let turns = 0; turns < 80; turns++) {
    await codeOf(
      at.node.transact(at.pair, (a, b) => Promise.all([a.ask('dawdle', turns), b.ask('add', -50)])),
    )
    await at.pair[0].ask('add', 0)
  }
  await at.node.advance(1_000)
  expect([told, await at.balances()]).toEqual([[], [10, 10]])
})

test.each(['handler', 'body'])('a run waits for the fix of a transaction whose %s hangs', async (part) => {
  await using at = await bank(account)
  let isFixed = false
  const body = async (one) => {
    await one.ask('add', 1)
    if (!isFixed) await (part === 'body' ? new Promise(() => {}) : one.ask('hang'))
  }
  const workflow = defineWorkflow('paused', (flow) => flow.transact('pay', [[account, 'ada']], body))
  const run = at.node.entity(workflow, 'one')
  await run.ask('start')
  await at.node.advance(80_000)
  expect(await run.ask('status')).toMatchObject({
    status: 'paused',
    steps: [{ status: 'waiting', attempts: 2, fault: { code: 'workflow-broken' } }],
  })
  expect([at.node.entityManager.stuck.count, await at.balances()]).toEqual([1, [10, 10]])
  const listed = () => at.node.entityManager.stuck.itemsOf(run.path)
  const before = listed()
  expect(before[0].fault.message).toContain(part === 'body' ? 'its body' : 'a handler of "account/ada"')
  // It stays listed during its attempts.
  for (let second = 0; second < 70; second++) {
    await at.node.advance(1_000)
    expect(listed()).toEqual(before)
  }
  isFixed = true
  await at.node.advance(70_000)
  expect([(await run.ask('status')).status, await at.balances()]).toEqual(['completed', [11, 10]])
  expect(listed()).toEqual([])
})

test('erasing a decider that cannot start takes its decision from its records', async () => {
  await using at = await bank()
  const { node, pair } = at
  const { journal } = node.runtime.host.durability
  const [append, recover] = [journal.append.bind(journal), journal.recover.bind(journal)]
  const failure = new Fault('journal-failed', 'The disk failed', { outcome: 'unknown' })
  journal.append = (written, done) => {
    if (written.id !== pair[1].path || written.seq !== 2) return append(written, done)
    journal.recover = (id, ...rest) => (id === pair[0].path ? Promise.reject(failure) : recover(id, ...rest))
    pair[0].kill()
    queueMicrotask(() => done(failure))
  }
  await Promise.all([node.transact(pair, move(4)), node.advance(12_000), node.apps.describe('erase')])
  Object.assign(journal, { append, recover })
  expect(await codeOf(pair[0].ask('balance'))).toBe('entity-cooling')
  await Promise.all([node.apps.call('erase', { actor: pair[0].path }), node.advance(90_000)])
  expect(await at.balances()).toEqual([10, 14])
})

test.each([
  ['nothing', 'done', () => {}],
  ['a handoff', 'task-interrupted', (cell) => stopForHandoff(cell, () => {})],
  ['a restart', 'task-interrupted', (cell) => cell.self.ref.kill()],
  ['a move that is called off', 'task-interrupted', (cell) => quiesce(cell, { deadlineMs: 1_000 }, () => {})],
])('tells, timers and tasks of a prepared entity outlast %s', async (_, task, disturb) => {
  await using at = await bank()
  const { node, pair } = at
  const { journal } = node.runtime.host.durability
  const append = journal.append.bind(journal)
  const decided = Promise.withResolvers()
  journal.append = (written, done) =>
    append(
      written,
      written.id === pair[0].path ? async (fault) => done((await decided.promise) ?? fault) : done,
    )
  const moved = node.transact(pair, (from, to) => to.ask('stir').then(() => move(4)(from, to)), {
    metadata: { caller: 'eve' },
  })
  await node.advance(1)
  const resume = disturb(node.runtime.cellAt(pair[1].path))
  await node.advance(600)
  expect(told).toEqual([])
  resume?.()
  decided.resolve()
  await node.advance(10_000)
  expect([await moved, await at.balances()]).toEqual([6, [6, 14]])
  expect(told.toSorted()).toEqual(['plain', 'timer', `${task} for eve`].toSorted())
})

test('its entities passivate afterwards', async () => {
  await using at = await bank()
  await at.node.transact(at.pair, move(4))
  await at.node.advance(1_800_000)
  expect(at.pair.filter(({ path }) => at.node.runtime.cellAt(path)).length).toBe(0)
  expect(await at.balances()).toEqual([6, 14])
})
