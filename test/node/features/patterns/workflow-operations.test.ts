// Listing runs, acting on them by filter, retention, continuing as new, and the test helpers.
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { defineCron, defineWorkflow, Fault, startNode, workflowResult } from '../../../../index.ts'
import { replayRuns, startTestNode } from '../../../../scenarios/testing/index.ts'

const dayMs = 86_400_000

async function shop() {
  const provider = { isDown: true }
  const charge = (amount: number) => {
    if (provider.isDown && amount % 2 === 1)
      throw new Fault('card-declined', 'The card was declined', { hint: 'Retry.' })
    return amount
  }
  const order = defineWorkflow('order', async (flow, amount: number) => {
    await flow.step('charge', () => charge(amount), {
      retry: { attemptsMax: amount < 4 ? 1 : 9, delayMs: dayMs },
    })
    return await flow.waitFor('review')
  })
  const other = defineWorkflow('other', async () => {})
  const node = await startTestNode()
  for (let amount = 0; amount < 8; amount++) {
    await node.entity(order, `o ${amount}`).ask('start', amount)
    await node.advance(60_000)
    await node.entity(other, `x${amount}`).ask('start')
    await node.advance(60_000)
  }
  const call = (name: string, input = {}): Promise<any> => node.apps.call(name, input)
  const keys = async (filter) =>
    (await call('workflow ls', filter)).lines.map(({ path }) => path.at(-1)).join('')
  return { node, provider, call, keys, [Symbol.asyncDispose]: () => node[Symbol.asyncDispose]() }
}

test('lists runs by type, status, error and time', async () => {
  await using setup = await shop()
  const { call, keys } = setup
  expect(await keys({ failing: true })).toBe('75')
  expect(await keys({ status: 'failed' })).toBe('31')
  expect(await keys({ type: 'order', step: 'review', since: '9m' })).toBe('64')
  expect(await keys({ type: 'other', until: '12m' })).toBe('10')
  expect((await call('workflow counts')).types[0]).toMatchObject({
    type: 'order',
    running: 6,
    failing: 2,
    failed: 2,
  })
  const paged = []
  for (let after; after !== null;) {
    const page = await call('workflow ls', { limit: 3, after })
    paged.push(...page.lines)
    after = page.next
  }
  expect(paged).toEqual((await call('workflow ls')).lines)
  expect(paged).toHaveLength(16)
  await expect(call('workflow ls', { since: '01/02/2026' })).rejects.toMatchObject({
    code: 'argument-invalid',
  })
})

test('retries, signals and deletes the runs that match a filter', async () => {
  await using setup = await shop()
  const { node, provider, call, keys } = setup
  await expect(call('workflow cancel')).rejects.toMatchObject({ code: 'argument-invalid' })
  await expect(call('workflow signal', { run: 'order/none', name: 'review' })).rejects.toMatchObject({
    code: 'workflow-unknown',
  })
  expect((await call('workflow show', { run: 'order/o 5' })).steps).toMatchObject([
    { name: 'charge', tries: [{ error: 'The card was declined' }] },
  ])
  provider.isDown = false
  expect(await call('workflow retry', { type: 'order', status: 'failed', dryRun: true })).toMatchObject({
    matched: 2,
  })
  await expect(call('workflow retry', { type: 'order', status: 'failed', atMost: 1 })).rejects.toThrow(
    'now select 2',
  )
  expect(await keys({ status: 'failed' })).toBe('31')
  for (const filter of [{ status: 'failed' }, { failing: true }]) {
    expect(await call('workflow retry', { type: 'order', ...filter })).toMatchObject({
      matched: 2,
    })
    await node.settle()
  }
  expect(await keys({ step: 'review' })).toBe('76543210')
  await call('workflow signal', { type: 'order', since: '9m', name: 'review', payload: true })
  expect(await call('workflow delete', { type: 'order' })).toMatchObject({ matched: 4 })
  await expect(call('workflow delete', { type: 'order', status: 'running' })).rejects.toMatchObject({
    code: 'runs-conflict',
    details: { failed: 4 },
  })
  await expect(call('workflow cancel', { run: 'order/none' })).rejects.toMatchObject({
    code: 'workflow-unknown',
  })
  for (const [name, input] of [
    ['workflow ls', { until: '2026-02-31' }],
    ['workflow signal', { type: 'order', name: 'review', payload: 2 ** 53 }],
  ] as const)
    await expect(call(name, input)).rejects.toMatchObject({ code: 'argument-invalid' })
  await expect(call('query', { type: 'order', where: { startedAt: { gte: '2020' } } })).rejects.toMatchObject(
    {
      code: 'query-invalid',
    },
  )
  expect(await keys({ type: 'order' })).toBe('3210')
})

test('deletes a finished run after its retention, and its key can run again', async () => {
  await using node = await startTestNode()
  const echo = defineWorkflow('echo', (flow, text: string) => flow.step('echo', () => text), {
    retainMs: dayMs,
  })
  const run = node.entity(echo, 'a')
  for (const text of ['first', 'second']) {
    await run.ask('start', text)
    await node.advance(dayMs - 1_000)
    expect(await workflowResult(run)).toBe(text)
    await node.advance(60_000)
    await expect(run.ask('status')).rejects.toMatchObject({ code: 'workflow-unknown' })
    expect((await node.query(echo)).rows).toEqual([])
  }
})

test('continues as new with a short history, new idempotency keys and its unconsumed signals', async () => {
  await using node = await startTestNode()
  const keys = new Set<string>()
  const sum = defineWorkflow('sum', async (flow, total: number): Promise<number> => {
    const amount = await flow.waitFor<number>('add')
    await flow.step('book', ({ idempotencyKey }) => keys.add(idempotencyKey).size)
    await flow.sleep('month', 30 * dayMs)
    return amount === 0 ? total : flow.continueAsNew(total + amount)
  })
  const run = node.entity(sum, 'a')
  await run.ask('start', 0)
  await expect(node.workflowResult(run)).rejects.toThrow('it waits for "add"')
  for (const [id, payload] of [
    ['a', 1],
    ['b', 2],
    ['a', 1],
    ['c', 0],
  ] as const)
    await run.ask('signal', { name: 'add', payload, id })
  expect(await node.workflowResult(run)).toBe(3)
  expect(keys.size).toBe(3)
  expect(await run.ask('details')).toMatchObject({ generation: 2, steps: { length: 3 } })
})

test('lists schedules with their next and last firings', async () => {
  await using node = await startTestNode()
  const report = defineCron('report', { run() {} })
  await node.entity(report, 'daily').ask('schedule', { pattern: '0 6 * * *', timeZone: 'UTC' })
  await node.advance(dayMs)
  expect(await node.apps.call('schedule ls', {})).toMatchObject({
    lines: [
      {
        path: 'report/daily',
        lastAt: '2026-01-01T06:00:00.000Z',
        nextAt: '2026-01-02T06:00:00.000Z',
        runs: 1,
      },
    ],
  })
})

const version = (first: string, isPatched = false) =>
  defineWorkflow('order', async (flow) => {
    if (isPatched && flow.patched('check')) await flow.step('check', () => expect.unreachable())
    await flow.step(first, () => 1)
    await flow.step('ship', () => 2)
  })

test('replays exported runs against other code', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'troupe-replay-'))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  const file = join(folder, 'runs.ndjson')
  await using node = await startNode({ journal: join(folder, 'journal') })
  const run = node.entity(version('charge'), 'a')
  await run.ask('start')
  await workflowResult(run)
  await node.apps.call('journal export', { file })
  expect(await replayRuns(version('charge', true), file)).toEqual({ replayed: 1, failures: [] })
  expect((await replayRuns(version('pay'), file)).failures).toMatchObject([
    { key: 'a', fault: { code: 'workflow-diverged' } },
  ])
})

test('a filter finds parallel steps, and each run checks it again', async () => {
  await using node = await startTestNode()
  const deal = defineWorkflow('deal', (flow, names: string[]) =>
    Promise.all(names.map((name) => flow.waitFor(name))),
  )
  const runs = { a: ['legal', 'finance'], b: ['legal'], c: ['finance', 'board'] }
  for (const [key, names] of Object.entries(runs)) await node.entity(deal, key).ask('start', names)
  expect(await node.apps.call('workflow ls', { step: 'legal', limit: 2 })).toMatchObject({
    total: 2,
    lines: [{ path: 'deal/b' }, { path: 'deal/a' }],
  })
  expect(
    await node.apps.call('workflow signal', { type: 'deal', step: 'legal', name: 'legal' }),
  ).toMatchObject({ matched: 2 })
  expect(await (node.entity(deal, 'a') as any).ask('actIf', { message: 'cancel', step: 'legal' })).toBe(false)
  expect((await node.entity(deal, 'a').ask('status')).status).toBe('running')
})

test('steps that nobody awaits still run, and a retry does not repeat an effect', async () => {
  await using node = await startTestNode()
  const sent: number[] = []
  const mail = defineWorkflow('mail', async (flow) => {
    for (const to of [1, 2]) void flow.step('send', () => (sent.push(to) === 2 ? new URL('a:b') : to))
  })
  const run = node.entity(mail, 'a')
  await run.ask('start')
  await node.settle()
  await expect(run.ask('retry')).rejects.toMatchObject({ code: 'retry-conflict' })
  expect([(await run.ask('resume', { result: 2 })).status, sent]).toEqual(['completed', [1, 2]])
})
