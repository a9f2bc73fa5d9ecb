// The report of a failed simulation names the line of each kind of planted bug.
import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { expect, test, vi } from 'vitest'
import { defineActor, defineApp, defineCommand, defineEntity, defineWorkflow, param } from 'troupe'
import { simulateApp } from 'troupe/testing'
import { messageFinders } from '../../../scenarios/sim/app/report/causes/messages.ts'
import { emptyRecording, linkToSenders } from '../../../scenarios/sim/app/report/recording.ts'
import { hasChromium, launchChromium } from '../../support/browser.ts'
import { anything } from '../../support/schemas.ts'

const source = readFileSync(import.meta.filename, 'utf8').split('\n')
const lineOf = (bug: string) =>
  `reports.integration.test.ts:${1 + source.findIndex((line) => line.endsWith(`// ${bug}`))}: `
const patiently = { retry: { forMs: 120_000 } }
const keys = ['a', 'b', 'c', 'd', 'e', 'f']
const markup = '<img src=x id=injected>'

const purse = defineEntity('purse', {
  state: () => ({ coins: 0, ticks: 0 }),
  accepts: { add: anything, pass: anything },
  on: {
    add: ({ state }, _note?: string) => ++state.coins,
    set: ({ state }, coins: number) => void (state.coins = coins),
    read: ({ state }) => state,
    pass(self, to: string): void {
      self.entity(purse, to).tell('add', markup) // tell
    },
    start(self) {
      self.every(300, 'tick', undefined, { durable: true }) // timer
    },
    tick: ({ state }) => void state.ticks++,
  },
})

const bump = defineCommand({
  name: 'bump',
  summary: 'Add a coin.',
  role: 'user',
  parameters: { key: param.text('purse') },
  async run({ key }, { node }) {
    const { coins } = await node.entity(purse, key).ask('read')
    await node.entity(purse, key).ask('set', coins + 1) // race
  },
})

const app = defineApp({
  name: 'purses',
  entities: [purse],
  commands: [bump],
  access: { purse: { role: 'user', messages: ['add', 'pass', 'start'] } },
})

/** Each of `count` actions is meant to add one coin. */
function reportOf(act, options = {}, count = 10): Promise<string> {
  return simulateApp(app, {
    seeds: 8,
    troubleMs: 5_000,
    shrinkMs: 0,
    workload: ({ as, sleep }) =>
      Promise.all(
        keys.map(async (key, index) => {
          for (let done = 0; done < count; done++)
            await sleep(400).then(() => act(as(`user-${key}`), key, index))
        }),
      ),
    async check({ node }) {
      let coins = 0
      for (const key of keys) coins += (await node.entity(purse, key).ask('read')).coins
      assert.equal(coins, count * keys.length)
    },
    ...options,
  }).then(
    () => 'passed',
    ({ message }) => message,
  )
}

function expectFirstCause(report: string, bug: string, text: string): void {
  const cause = /^(?:Error: )?possible cause: .*/.exec(report)?.[0]
  expect(cause, report).toContain(lineOf(bug))
  expect(cause, report).toContain(text)
  expect(report.split('\n').length).toBeLessThanOrEqual(40)
  expect(report).not.toContain('recorded replay differed')
}

let lostTell: Promise<string> | undefined
const lostTellReport = () =>
  (lostTell ??= reportOf((client, key, index) =>
    client.entity('purse', key).ask('pass', keys[(index + 1) % 6], patiently),
  ))

test('a lost tell', async () => {
  const report = await lostTellReport()
  expectFirstCause(report, 'tell', 'the tell add(')
  const history = readFileSync(/history: (.*)/.exec(report)![1]!, 'utf8')
  expect(history).toMatch(/\[[abc]\] purse\/b handles add\(.*\) from purse\/a .*: coins 0 → 1/)
})

test.skipIf(!hasChromium)(
  'the page has lanes and bands, filters by actor, and keeps payloads as text',
  async () => {
    const file = /page: (.*)/.exec(await lostTellReport())![1]
    await using browser = await launchChromium()
    const page = await browser.newPage()
    await page.goto(`file://${file}`)
    expect(await page.locator('thead th').allTextContents()).toEqual(
      expect.arrayContaining(['Node a', 'Node c']),
    )
    expect(await page.locator('td.band').count()).toBeGreaterThan(0)
    expect([
      await page.locator('#injected').count(),
      await page.getByText(markup).first().isVisible(),
    ]).toEqual([0, true])
    await page.getByLabel('Actor').selectOption('purse/a')
    const shown = await page.locator('tr[data-actors]:visible').allTextContents()
    expect(shown.length).toBeGreaterThan(10)
    expect(shown.filter((row) => !row.includes('purse/a'))).toEqual([])
  },
)

test('a request that is repeated without a key', async () => {
  async function add(client, key) {
    const reply = client.entity('purse', key).ask('add') // retry
    await reply.catch(() => add(client, key))
  }
  expectFirstCause(await reportOf(add), 'retry', 'took effect twice')
})

test('an expired request that is handled after its repetition was sent', () => {
  const add = { to: 'purse/a', name: 'add', digest: 1, text: '', caller: 'u', atMs: 0 }
  const ask = { ...add, kind: 'ask', from: 'u', place: 'app.ts:1', work: 'u', attempt: 'u' }
  const sent = [
    { ...ask, order: 1, isAnswered: false },
    { ...ask, order: 2, isAnswered: true },
  ]
  const handled = [3, 4].map((order) => ({
    ...add,
    order,
    outcome: 'returned',
    changes: [{ field: 'coins' }],
  }))
  linkToSenders({ sent, handled })
  const causes = messageFinders.flatMap((find) => [...find({ ...emptyRecording, sent, handled }, String)])
  expect(causes.map(({ text }) => text)).toEqual([expect.stringContaining('took effect twice')])
})

test('equal steps of a run are no repetition, and a run that still sleeps is named', async () => {
  const pay = defineWorkflow('pay', async (flow) => {
    await flow.ask(purse, 'a', 'add', 'x')
    await flow.sleep('gap', 300)
    await flow.ask(purse, 'a', 'add', 'x')
    await flow.sleep('pause', 3_600_000) // sleep
    await flow.ask(purse, 'a', 'add', 'x')
  })
  const report = await simulateApp(
    defineApp({
      name: 'pay',
      entities: [purse, pay],
      access: { pay: { role: 'user', messages: ['start'] } },
    }),
    {
      seeds: 8,
      troubleMs: 5_000,
      shrinkMs: 0,
      async workload({ as, sleep }) {
        await as('u').entity('pay', 'p').ask('start', undefined, patiently)
        await sleep(500)
      },
      check: async ({ node }) => assert.equal((await node.entity(purse, 'a').ask('read')).coins, 3),
    },
  ).then(
    () => 'passed',
    ({ message }) => message,
  )
  expect(report).not.toContain('took effect twice')
  expectFirstCause(report, 'sleep', 'was still in its sleep "pause"')
})

test('a write after an overtaken read', async () => {
  const report = await reportOf((client) => client.call('bump', { key: 'a' }), { only: [] }, 2)
  expectFirstCause(report, 'race', 'is based on read()')
})

test('the report shortens a long failure', async () => {
  const unpaid = Array.from({ length: 50 }, (_, number) => `order ${number} is unpaid`).join('\n')
  const report = await reportOf(() => undefined, { only: [], check: () => assert.fail(unpaid) }, 0)
  expect(report).toContain('order 0 is unpaid')
  expect(report.split('\n').length).toBeLessThanOrEqual(40)
})

test("a workflow's transaction after an overtaken read", async () => {
  const claim = defineWorkflow('claim', async (flow) => {
    const { coins } = await flow.ask(purse, 'a', 'read') // flow read
    await flow.sleep('think', 500)
    await flow.transact('write', [[purse, 'a']], async (one) => {
      await one.ask('set', coins + 1) // flow write
    })
  })
  const report = await simulateApp(defineApp({ name: 'claims', entities: [purse, claim] }), {
    only: [],
    troubleMs: 100,
    setup: ({ node }) => Promise.all(['x', 'y'].map((key) => node.entity(claim, key).ask('start'))),
    workload: () => undefined,
    check: async ({ node }) => (await node.entity(purse, 'a').ask('read')).coins === 2,
  }).catch(String)
  expectFirstCause(report!, 'flow write', lineOf('flow read').slice(0, -2))
})

test('skipped occurrences of a timer', async () => {
  const report = await reportOf(undefined, {
    setup: ({ node }) =>
      Promise.all(keys.map((key) => node.entity(purse, key).ask('start'))).then(() => Date.now()),
    workload: () => undefined,
    async check({ node, state }) {
      const due = (Date.now() - state) / 300
      for (const key of keys) assert.ok((await node.entity(purse, key).ask('read')).ticks > due - 2)
    },
  })
  expectFirstCause(report, 'timer', 'skipped')
})

test("a module's variable", async () => {
  let calls = 0
  const counter = defineEntity('counter', {
    state: () => ({}),
    on: {
      next: () => ++calls, // module
    },
  })
  const access = { counter: { role: 'user', messages: ['next'] } } as const
  const failing = simulateApp(defineApp({ name: 'counters', entities: [counter], access }), {
    only: [],
    troubleMs: 100,
    workload: ({ as }) => as('ada').entity('counter', 'a').ask('next'),
  })
  await expect(failing).rejects.toThrow(lineOf('module'))
})

test.each([
  [[], 'fails'],
  [['poller'], 'passes'],
] as const)('with allowStuck %j, a crash loop %s', async (allowStuck, expected) => {
  const poller = defineActor('poller', {
    child: { backoff: { minMs: 200, maxMs: 1_000 } },
    started: (self) => self.after(100, 'poll'),
    on: { poll: (self) => (self as any).settings.url },
  })
  using write = vi.spyOn(process.stderr, 'write').mockReturnValue(true)
  const options = { seeds: 1, only: [], troubleMs: 100, allowStuck, workload: () => undefined }
  const result = await simulateApp(defineApp({ name: 'polls', singletons: { poller } }), options).catch(
    String,
  )
  const named = (text: unknown) => String(text).includes('poller still crashes on a bug')
  expect([named(result), write.mock.calls.filter(named).length]).toEqual([expected === 'fails', 0])
})
