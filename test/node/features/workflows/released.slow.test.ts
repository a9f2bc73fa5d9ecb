// Runs that an earlier release recorded replay unchanged, and repeat no finished step.
import { mkdirSync, mkdtempDisposableSync, readFileSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { brotliDecompressSync } from 'node:zlib'
import { expect, test } from 'vitest'
import { startNode, workflowResult } from 'troupe'
import { crawl, part, refunded, sharer, trip } from './released/children.ts'
import { job, schedule, sweep } from './released/cron.ts'
import { calls, order } from './released/order.ts'

function unpack(name: string) {
  const folder = mkdtempDisposableSync(join(tmpdir(), 'troupe-'))
  const packed = readFileSync(new URL(`released/${name}.json.br`, import.meta.url))
  for (const [path, text] of Object.entries<string>(JSON.parse(String(brotliDecompressSync(packed))))) {
    mkdirSync(dirname(join(folder.path, path)), { recursive: true })
    writeFileSync(join(folder.path, path), text, 'latin1')
  }
  return folder
}

test('runs of an earlier release continue', { timeout: 60_000 }, async () => {
  using folder = unpack('journal')
  await using node = await startNode({ journal: folder.path })
  const run = (key: string) => node.entity(order, key)
  const resultOf = (key: string) => workflowResult(run(key)).catch(({ code }) => code)
  const expected = (...items: string[]) => [
    new Date(0),
    new Map([[1, 2n]]),
    'fast',
    'signal-timeout',
    ...items,
    'parcel',
  ]

  // The release gave the checkout of "rejected" to a wait that had lost its race.
  for (const key of ['waiting', 'long', 'rejected']) await run(key).ask('signal', { name: 'checkout' })
  await run('undoing').ask('cancel')
  expect(
    await Promise.all(['waiting', 'long', 'shipping', 'done', 'rejected', 'undoing'].map(resultOf)),
  ).toEqual([
    expected('tea'),
    expected('tea', 'milk'),
    expected(),
    expected(),
    'order-rejected',
    'workflow-cancelled',
  ])
  expect(calls.toSorted()).toEqual([
    'long ship',
    'rejected undo charge',
    'rejected undo flaky',
    'shipping ship',
    'undoing undo charge',
    'undoing undo flaky',
    'waiting ship',
  ])

  await run('early').ask('start', { rounds: 0 })
  await run('early').ask('signal', { name: 'checkout' })
  expect(await resultOf('early')).toEqual(expected('tea'))
})

test('runs with children that 0.7.0 has stored continue', { timeout: 60_000 }, async () => {
  using folder = unpack('children')
  await using node = await startNode({ journal: folder.path, threads: 0, log: false })
  for (const workflow of [crawl, part, sharer, trip]) node.entities(workflow)
  const resultOf = (workflow, key) => workflowResult(node.entity(workflow, key)).catch(({ code }) => code)
  const finish = (key) => node.entity(part, key).ask('signal', { name: 'go' })
  for (const age of ['old', 'young']) {
    // The children keep the inputs with which they were started.
    for (const page of [1, 2, 3]) await finish(`pages-${age[0]}-${page}`)
    for (const key of [age, `${age}-joiner`]) expect(await resultOf(crawl, key)).toEqual([3, 3, 3])

    await node.entity(trip, age).ask('cancel')
    expect([await resultOf(trip, age), refunded.pop()]).toEqual(['hotel-full', age])
    expect(await resultOf(part, `${age}-flight`)).toBe('workflow-cancelled')

    // The last parent is not among the eight to which the child reports.
    for (let index = 0; index < 9; index++) {
      await node.entity(sharer, `${age}${index}`).ask('cancel')
      expect(await resultOf(sharer, `${age}${index}`)).toBe('workflow-cancelled')
    }
    await finish(`film-${age[0]}`)
    expect(await resultOf(sharer, `${age}9`)).toBeUndefined()
  }
  expect(await resultOf(sharer, '203')).toBe('child-conflict')
  await node.entity(sharer, '203').ask('retry')
  await finish('2031-05-07')
  expect([await resultOf(sharer, '201'), await resultOf(sharer, '203')]).toEqual([undefined, undefined])
})

test(
  'an overdue job that 0.7.0 has stored runs, and does not delay its schedule',
  { timeout: 60_000 },
  async () => {
    using folder = unpack('cron')
    await using node = await startNode({ journal: folder.path, threads: 0, log: false })
    using _ = { [Symbol.dispose]: job.end.resolve }
    const ref = node.entity(sweep, 'all')
    await expect.poll(() => job.runs, { timeout: 30_000 }).toHaveLength(1)
    for (const repeated of [schedule, { ...schedule, timeZone: 'UTC' }]) {
      const status = await ref.ask('schedule', repeated)
      expect(status).toMatchObject({ job: schedule, runs: 1, nextMs: status.lastMs + 1_000 })
      expect(job.runs).toEqual([{ scheduledMs: status.nextMs, payload: schedule.payload }])
    }
    job.end.resolve()
    expect((await ref.ask('status')).runs).toBeGreaterThan(1)
  },
)
