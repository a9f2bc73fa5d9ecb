// A timer fires, is cancelled, or is listed.
import { expect, test } from 'vitest'
import { defineApp, defineCron, defineEntity } from 'troupe'
import { startTestNode } from 'troupe/testing'
import { letterPages } from '../../../runtime/durable/reliable/stored-letters.ts'
import { letterName } from '../../../runtime/protocol/system-messages.ts'
import { refAt } from '../../../runtime/messaging/ref.ts'
import { oneNode } from './store.ts'
import { apps, codeOf, kinds, periodMs, plan, testTimers, wallet } from './timer-cases.ts'

const hourMs = 3_600_000
const withPlan = () => oneNode({ apps })

testTimers(oneNode)

test('a periodic timer can be replaced by its own tick, and if it was stored at format level 10', async () => {
  const { node } = await withPlan()
  const ada = node.entity(plan, 'ada')
  node.runtime.host.formatLevel = () => 10
  await ada.ask('set', { how: 'every', item: 'old' })
  node.runtime.host.formatLevel = () => 11
  await ada.ask('set', { how: 'every', item: 'trial' })
  await node.advance(2 * periodMs + 120_000)
  expect(await ada.ask('billed')).toEqual(['paid', 'trial'])
})

test.each(kinds)('a refused timer of %s is one stored dead letter, which can be replayed', async (how) => {
  const store = await withPlan()
  await store.node.entity(plan, 'ada').ask('set', { how, item: 'phone' })
  wallet.isFrozen = true
  await store.node.advance(3 * periodMs + 120_000)
  wallet.isFrozen = false
  const { host } = (await store.crash()).runtime
  const letters = (await Array.fromAsync(letterPages(host.durability))).flat()
  expect(letters).toHaveLength(1)
  await refAt(host, 'plan/ada').startAsk(letterName, { action: 'replay', key: letters[0].key }, 5_000).promise
  expect(await store.node.entity(plan, 'ada').ask('billed')).toEqual(['phone'])
})

test.each(['$transaction prepared 1', '$keys expire 1', '$dead 1 a', '$connections 1'])(
  'the key %s is refused, and a timer that is stored with it fires or can be cancelled',
  async (key) => {
    const store = await withPlan()
    expect(await codeOf(store.node.entity(plan, 'ada').ask('set', { how: 'after', item: 'new', key }))).toBe(
      'timer-invalid',
    )
    const { journal, codec } = store.node.runtime.host.durability
    const timer = {
      key,
      name: 'bill',
      payload: 'old',
      dueMs: store.node.clock.wall() + periodMs,
      periodMs: undefined,
      catchUp: 'once',
    }
    for (const id of ['plan/fires', 'plan/ends']) {
      const { epoch } = await journal.recover(id, undefined, () => {})
      const record = { id, epoch, seq: 1, kind: 'commit', atMs: 1, tags: [], wakeMs: timer.dueMs }
      await new Promise((resolve) =>
        journal.append({ ...record, body: codec.encode({ timers: [timer] }, '').slice() }, resolve),
      )
    }
    const node = await store.crash()
    expect(await node.entity(plan, 'ends').ask('cancel', key)).toBe(true)
    await node.advance(periodMs + 120_000)
    expect([
      await node.entity(plan, 'fires').ask('billed'),
      await node.entity(plan, 'ends').ask('billed'),
    ]).toEqual([['old'], []])
  },
)

test('a node that holds its work starts no task of a start hook', async () => {
  let sent = 0
  const invoice: any = defineEntity('invoice', {
    state: () => ({ isPending: false }),
    started: (self) => void (self.state.isPending && self.task(() => sent++)),
    on: { send: ({ state }) => void (state.isPending = true), show() {} },
  })
  const first = await startTestNode()
  await first.entity(invoice, 'one').ask('send')
  const { journal } = first.runtime.host.durability!
  for (const holdWork of [true, false]) {
    const node = await startTestNode({ journal, holdWork })
    await node.entity(invoice, 'one').ask('show')
    await node.advance(1_000)
    expect(sent).toBe(holdWork ? 0 : 1)
  }
})

test('a schedule ends with its declaration, one of start is named, and an operator can run and pause one', async () => {
  const fired = new Set()
  const jobs: any = defineCron('jobs', { run: (_, { key }) => void fired.add(key) })
  const [pattern, warnings] = ['* * * * *', [] as string[]]
  let [journal, releases]: any = [undefined, 0]
  async function release(declared, set): Promise<any> {
    const app = defineApp({
      name: 'billing',
      entities: [jobs],
      schedules: declared.map((key) => ({ definition: jobs, key, pattern })),
      start: ({ node }) =>
        Promise.all(set.map((key) => (node.entity(jobs, key) as any).ask('schedule', { pattern }))),
    })
    const log = { level: 'warn', sink: (record) => void warnings.push(JSON.stringify(record)) } as const
    const node = await startTestNode({ apps: [app], log, ...(journal && { journal }) })
    journal = node.runtime.host.durability!.journal
    // Each test node's clock starts at the same time.
    node.clock.jumpWall(releases++ * hourMs)
    await node.advance(65_000)
    return node
  }
  const firing = async (node) => (
    fired.clear(),
    await node.advance(130_000),
    [...fired].toSorted((a: any, b: any) => a.localeCompare(b))
  )
  expect(await firing(await release(['old'], ['adopted', 'left']))).toEqual(['adopted', 'left', 'old'])
  const second = await release(['adopted', 'new'], [])
  expect(await firing(second)).toEqual(['adopted', 'left', 'new'])
  expect([second.apps.leftOverSchedules(), warnings]).toEqual([
    ['jobs/left'],
    [expect.stringContaining('jobs/left')],
  ])
  await second.entity(jobs, 'new').ask('pause')
  await second.entity(jobs, 'left').ask('cancel')
  const third = await release(['new'], [])
  expect(await firing(third)).toEqual([])
  await third.entity(jobs, 'new').ask('run')
  await third.advance(1_000)
  expect([...fired]).toEqual(['new'])
  await third.entity(jobs, 'new').ask('resume')
  expect(await firing(third)).toEqual(['new'])
})

test.each(['declares', 'sets', 'drops'])('an overdue schedule that the next release %s', async (how) => {
  const fired: string[] = []
  const jobs: any = defineCron('jobs', { run: (_, { key }) => void fired.push(key) })
  const job = { pattern: '0 3 * * *' }
  const release = (kind) =>
    defineApp({
      name: 'billing',
      entities: [jobs],
      schedules: kind === 'declares' ? [{ definition: jobs, key: 'nightly', ...job }] : [],
      // The overdue timer fires before the app has started.
      async start({ node, clock }) {
        if (kind === 'sets') await (node.entity(jobs, 'nightly') as any).ask('schedule', job)
        if (kind === 'drops') await clock.sleep(5_000)
      },
    })
  const first = await startTestNode({ apps: [release('declares')] })
  await first.advance(5_000)
  const next = await startTestNode({ journal: first.runtime.host.durability!.journal })
  next.clock.jumpWall(30 * hourMs)
  next.entities(jobs)
  await next.advance(5_000)
  await next.definitions.addApp(release(how))
  const starting = next.apps.start()
  await next.advance(6_000)
  await starting
  const { job: stored } = (await next.entity(jobs, 'nightly').ask('status')) as any
  expect([fired, stored]).toEqual(how === 'drops' ? [[], undefined] : [['nightly'], job])
})
