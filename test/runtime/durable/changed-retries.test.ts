// Retries whose asks differ, and messages that break the index.
import { describe, expect, test } from 'vitest'
import { z } from 'zod'
import { defineApp, defineEntity, Fault } from 'troupe'
import { startTestNode } from 'troupe/testing'
import { Definitions } from '../../../node/platform/modules/definitions.ts'
import { checkRelease } from '../../../node/apps/release-check/check-release.ts'
import { TestCluster } from '../../../scenarios/testing/test-cluster.ts'

let isClosed = false
const invoice = defineEntity('invoice', {
  state: () => ({ amount: 0 }),
  index: (state) => state,
  readOnly: ['read'],
  on: {
    issue({ state }, { amount }: { amount: number }) {
      if (amount < 0 || isClosed) throw new Fault('amount-wrong', 'No')
      state.amount += amount
    },
    read: ({ state }) => state.amount,
    charge({ state }, failure) {
      if (failure === 'plain') throw new Error('No')
      state.amount += 5
    },
  },
})
const issue = (self, key, payload) => self.entity(invoice, key).ask('issue', { amount: 8, ...payload })

/** The timer's first attempt ends in a bug or a crash, after its asks. */
async function renewOnce(failure, asks) {
  let attempts = 0
  const member = defineEntity('member', {
    state: () => ({}),
    on: {
      join: (self) => self.after(100, 'renew', undefined, { durable: true }),
      async renew(self) {
        await asks(self, ++attempts)
        if (attempts === 1)
          await (failure === 'crash' ? new Promise(() => {}) : Promise.reject(new TypeError('a bug')))
      },
    },
  })
  await using cluster = new TestCluster({ journal: 'disk' })
  const start = async () =>
    (
      await cluster.start('a', {
        apps: [defineApp({ name: 'club', entities: [member, invoice] })],
      })
    ).node
  let node = await start()
  await cluster.through(node.entity(member, 'ada').ask('join'))
  await cluster.advance(2_000)
  if (failure === 'crash') (cluster.kill('a'), (node = await start()))
  await cluster.advance(15_000)
  const { rows } = await cluster.through(node.query(invoice, { limit: 500 }))
  const [stuck] = node.entityManager.stuck.itemsOf('member/ada')
  return {
    amounts: rows.map(({ fields }) => fields.amount),
    fault: stuck?.fault,
    timers: node.runtime.cellAt('member/ada').extras.durable.deliveryState.timerCount,
  }
}

describe.each(['bug', 'crash'])('after a %s', (failure) => {
  test.each([
    ['receiver', 1, (self, attempt) => issue(self, `k${attempt}`)],
    [
      'message',
      1,
      (self, attempt) => (attempt === 1 ? issue(self, 'k') : self.entity(invoice, 'k').ask('charge')),
    ],
    [
      'receiver and message',
      1,
      (self, attempt) => (attempt === 1 ? issue(self, 'a') : self.entity(invoice, 'b').ask('charge')),
    ],
    ['payload', 1, (self) => issue(self, 'k', { at: self.now() })],
    [
      'second receiver',
      2,
      async (self, attempt) => [await issue(self, 'k'), await issue(self, `k${attempt}`)],
    ],
  ])('a retry with another %s is stuck, and names the line and the remedy', async (_, count, asks) => {
    expect(await renewOnce(failure, asks)).toMatchObject({
      amounts: Array(count).fill(8),
      fault: {
        code: 'key-reused',
        line: expect.stringMatching(/^changed-retries/),
        message: expect.stringContaining('self.uuid()'),
      },
    })
  })

  test.each([
    [
      'ids from uuid',
      70,
      (self) => Promise.all(Array.from({ length: 70 }, () => issue(self, z.uuidv4().parse(self.uuid())))),
    ],
    [
      'an added ask',
      2,
      (self, attempt) => Promise.all(['new', 'old'].slice(-attempt).map((key) => issue(self, key))),
    ],
    [
      'another receiver after a refusal',
      1,
      (self, attempt) => issue(self, `k${attempt}`, attempt === 1 && { amount: -1 }).catch(() => {}),
    ],
    [
      'a misspelt message mended',
      1,
      (self, attempt) =>
        attempt === 1
          ? self
              .entity(invoice, 'k')
              .ask('isue')
              .catch(() => {})
          : issue(self, 'k'),
    ],
    [
      'two chains of asks, of which the shorter goes on',
      6,
      (self, attempt) =>
        Promise.all(
          [['a', 'b', 'c', 'd'], ['x', 'y'].slice(0, attempt)].map(async (keys) => {
            for (const key of keys) await issue(self, key)
          }),
        ),
    ],
    [
      'a fallback from a receiver that no longer refuses',
      1,
      async (self, attempt) => {
        isClosed = attempt === 1
        await issue(self, 'a').catch(() => ((isClosed = false), issue(self, 'b')))
      },
    ],
    ['a caught fault', 1, (self, attempt) => issue(self, `k${attempt}`).catch(() => {})],
  ])('a retry with %s completes, and leaves no timer', async (_, count, asks) => {
    expect(await renewOnce(failure, asks)).toEqual({
      amounts: Array(count).fill(8),
      fault: undefined,
      timers: 0,
    })
  })
})

describe('a retry that returns to a receiver which had refused', () => {
  /** Each attempt asks its list of receivers in turn, and all but the last end in a bug. */
  const renewWith = (attempts: string[][], refusedAttempts: number, payloadOf = (_attempt) => ({})) =>
    renewOnce('bug', async (self, attempt) => {
      isClosed = attempt <= refusedAttempts
      for (const key of attempts[attempt - 1] ?? attempts.at(-1)!)
        await issue(self, key, payloadOf(attempt)).catch((error) => isClosed || Promise.reject(error))
      if (attempt < attempts.length) throw new TypeError('a bug')
    })

  test.each([
    ['the same', undefined],
    ['another', (attempt) => ({ attempt })],
  ])('with %s payload is stuck if its replacement has taken effect', async (_, payloadOf) => {
    expect(await renewWith([['a'], ['b'], ['a']], 1, payloadOf)).toMatchObject({
      amounts: [8],
      fault: { code: 'key-reused' },
    })
  })

  test('can be repeated if its replacement had no effect', async () => {
    expect(await renewWith([['a'], ['b'], ['a', 'b'], ['a', 'b']], 2)).toEqual({
      amounts: [8, 8],
      fault: undefined,
      timers: 0,
    })
  })
})

test('a refusal that the handler has thrown again is not kept, so that a fix helps', async () => {
  const result = await renewOnce('bug', (self, attempt) =>
    self
      .entity(invoice, 'a')
      .ask('charge', attempt === 1 ? 'plain' : undefined)
      .then(
        () => issue(self, 'audit'),
        async (error) => {
          await issue(self, 'audit')
          throw error
        },
      ),
  )
  expect(result).toEqual({ amounts: [5, 8], fault: undefined, timers: 0 })
})

test('only an ask that can change an entity costs a record, and uuid differs between messages', async () => {
  await using node = await startTestNode()
  const till = defineEntity('till', {
    state: () => ({ id: '' }),
    on: {
      async sell(self, name) {
        if (name !== undefined) await self.entity(invoice, 'k').ask(name, { amount: 1 })
        return (self.state.id = self.uuid())
      },
    },
  })
  const [ids, seqs] = [new Set(), []]
  for (const name of [undefined, 'read', 'issue']) {
    ids.add(await node.entity(till, 'a').ask('sell', name, { idempotencyKey: `k ${name}` }))
    seqs.push(node.runtime.cellAt('till/a').extras.durable.seq)
  }
  expect([ids.size, seqs]).toEqual([3, [1, 2, 4]])
})

function warningsOf(node) {
  const warnings = []
  node.runtime.host.events.follow(({ kind, detail }) => kind === 'log' && warnings.push(detail.message))
  return warnings
}

describe.each([false, true])('a message that makes index throw, with events: %s', (hasEvents) => {
  const bookmark = defineEntity('bookmark', {
    state: () => ({ link: '' }),
    ...(hasEvents && { events: { saved: (state, link) => void (state.link = link) } }),
    index: ({ link }) => ({ site: new URL(link).host }),
    on: {
      save: (self, link) => void (hasEvents ? self.persist('saved', link) : (self.state.link = link)),
      clear: (self) => self.forget(),
    },
  })

  test('is undone, also as a part of a transaction', async () => {
    await using node = await startTestNode()
    const refs = ['a', 'b'].map((key) => node.entity(bookmark, key))
    await refs[0].ask('save', 'https://tea.test')
    await expect(refs[0].ask('save', 'typo')).rejects.toMatchObject({ code: 'handler-failed' })
    for (const order of [refs, refs.toReversed()])
      await expect(
        node.transact(order, async (a, b) => [
          await a.ask('save', 'https://x.test'),
          await b.ask('save', 'typo'),
        ]),
      ).rejects.toMatchObject({ code: 'handler-failed', details: { isBug: true } })
    expect((await node.query(bookmark, { allowIncomplete: false })).rows).toEqual([
      { key: 'a', fields: { site: 'tea.test' } },
    ])
    await refs[0].ask('clear')
  })
})

test('strict mode and check warn of an unknown option', async () => {
  await using node = await startTestNode()
  const warnings = warningsOf(node)
  const note = defineEntity('note', {
    create: ['write'],
    state: () => ({ text: '' }),
    on: { write: ({ state }) => void (state.text = 'x') },
  })
  await node.entity(note, 'a').ask('write')
  const definitions = new Definitions()
  await definitions.addApp(defineApp({ name: 'notes', entities: [note] }))
  const findings = await checkRelease(definitions, [node.runtime.host.durability], node.runtime.host)
  for (const text of [warnings.join(), findings.map((finding) => finding.text).join()])
    expect(text).toContain('Did you mean "creates"?')
})

test('asks that start together share one more sync, and each later round takes another', async () => {
  const till = defineEntity('till', {
    state: () => ({ sales: 0 }),
    on: {
      async sell(self, rounds) {
        for (const length of rounds) await Promise.all(Array.from({ length }, (_, n) => issue(self, `k${n}`)))
        self.state.sales++
      },
    },
  })
  await using cluster = new TestCluster({ journal: 'disk' })
  const { node } = await cluster.start('a', {
    apps: [defineApp({ name: 'shop', entities: [till, invoice] })],
  })
  const sell = (rounds) => cluster.through(node.entity(till, 'a').ask('sell', rounds, { retry: true }))
  // Activations have syncs of their own.
  await sell([20])
  const counts = []
  for (const rounds of [[], [1], [20], [1, 1, 1]]) {
    let syncs = 0
    cluster.diskOf('a').hook = ({ op }) => void (op === 'sync' && syncs++)
    await sell(rounds)
    counts.push(syncs)
  }
  // The sale takes one sync. A round takes one to record its asks, and one for their effects.
  expect(counts).toEqual([1, 3, 3, 7])
})
