// Cron schedules: time zones, downtime and retries.
import { expect, test } from 'vitest'
import { defineCron, Fault, nextCronTime } from '../../../../index.ts'
import { MemoryJournal } from '../../../../node/journal/memory-journal.ts'
import { ManualClock, startTestNode } from '../../../../scenarios/testing/index.ts'

const hourMs = 3_600_000

test.each([
  ['2026-03-28T12:00Z', '2026-03-29T01:00Z'],
  ['2026-10-24T12:00Z', '2026-10-25T00:30Z'],
  ['2026-10-25T00:30Z', '2026-10-26T01:30Z'],
  ['2026-10-25T01:10Z', '2026-10-26T01:30Z'],
])('02:30 in Berlin after %s is %s', (after, next) => {
  const nextMs = nextCronTime({ pattern: '30 2 * * *', timeZone: 'Europe/Berlin' }, Date.parse(after))
  expect(new Date(nextMs!)).toEqual(new Date(next))
})

test.each([
  ['once', 1],
  ['each', 3],
  ['skip', 0],
] as const)('catchUp %s runs %s of three missed times', async (catchUp, count) => {
  const times = new Set()
  const cron = defineCron('cron', { run: (_, { scheduledMs }) => times.add(scheduledMs) })
  const journal = new MemoryJournal(new ManualClock())
  const job = { pattern: '@hourly', catchUp }
  const { nextMs } = await (await startTestNode({ journal })).entity(cron, 'a').ask('schedule', job)
  await using node = await startTestNode({ journal })
  await node.advance(nextMs! - node.clock.wall() + 2.5 * hourMs)
  await node.entity(cron, 'a').ask('schedule', job)
  await node.advance(5_000)
  expect(times.size).toBe(count)
  await node.advance(hourMs)
  await node.entity(cron, 'a').ask('cancel')
  await node.advance(2 * hourMs)
  expect(await node.entity(cron, 'a').ask('status')).toMatchObject({ runs: count + 1, nextMs: undefined })
})

test('failed runs and invalid requests leave the schedule in place', async () => {
  let calls = 0
  const cron = defineCron('cron', {
    run() {
      if (++calls <= 4) throw new Fault('report-refused', 'No data')
    },
  })
  await using node = await startTestNode()
  const ref = node.entity(cron, 'a')
  await ref.ask('schedule', { pattern: '@hourly' })
  for (const job of [
    null,
    { pattern: '61 * * * *' },
    { pattern: '0 0 30 2 *' },
    { pattern: '@daily', timeZone: 'Mars' },
  ])
    await expect(ref.ask('schedule', job)).rejects.toMatchObject({ code: 'cron-invalid' })
  await node.advance(2 * hourMs + 10_000)
  expect(await ref.ask('status')).toMatchObject({
    runs: 1,
    failures: 1,
    lastFault: { code: 'report-refused' },
  })
})

test.for([
  { before: [], isAtOnce: true },
  { before: [], change: { timeZone: 'UTC', catchUp: 'once' }, isAtOnce: true },
  { before: ['cancel'], isAtOnce: false },
  { before: ['schedule', { pattern: '@daily' }], isAtOnce: false },
  { before: [], change: { payload: { to: 'b' } }, isAtOnce: false },
  { before: [], change: { catchUp: 'each' }, isAtOnce: false },
  { before: [], change: { timeZone: 'Asia/Tokyo' }, isAtOnce: false },
])('a repeated schedule beside its running job: %j', async ({ before, change, isAtOnce }) => {
  await using node = await startTestNode()
  const [end, replies] = [Promise.withResolvers(), []]
  let runs = 0
  const ref = node.entity(defineCron('cron', { run: () => (runs++, end.promise) }), 'a')
  const job = () => ({ pattern: '@hourly', payload: { to: 'a' } })
  const { nextMs } = await ref.ask('schedule', job())
  await node.advance(nextMs - node.clock.wall() + 10)
  if (before.length > 0) void ref.ask(...before)
  for (const options of [{}, { retry: true }, { metadata: { by: 'boot' } }])
    void ref.ask('schedule', { ...job(), ...change }, options).then((status) => replies.push(status))
  await node.advance(100)
  expect(replies).toHaveLength(isAtOnce ? 3 : 0)
  end.resolve()
  await node.advance(100)
  expect([runs, replies.length]).toEqual([1, 3])
  expect((await ref.ask('status')).job).toEqual({ ...job(), ...(!isAtOnce && change) })
})
