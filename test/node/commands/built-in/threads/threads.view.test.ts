// The console on a node with worker threads.
import { expect, test } from 'vitest'
import { banner } from '../../../../../node/console/shell/banner.ts'
import { Notifications } from '../../../../../node/console/shell/notifications.ts'
import { completion } from '../../../../../node/console/parser/completion.ts'
import { sizeText } from '../../../../../node/commands/framework/format/units.ts'
import { openConsole } from '../../../console/fixtures/test-console.ts'
import { TestNode } from 'troupe/testing'
import type { TestConsole } from '../../../console/fixtures/test-console.ts'

async function openSet(): Promise<TestConsole> {
  const harness = await openConsole({ threads: 2 })
  await harness.run(
    'spawn counter clicks --place 1',
    'spawn counter clocks --place 2',
    'spawn family f 1 --place 2',
  )
  return harness
}

const places: readonly (readonly [line: string, offers: readonly string[]])[] = [
  ['tell cl', ['clicks', 'clocks']],
  ['info f/', ['f/child-1']],
  ['tell clicks in', ['increment']],
  ['tell f/child-1 ke', ['keep', 'kept']],
  ['tell nobody in', []],
  ['tell f/nobody in', []],
  ['move clo', ['clocks']],
  ['thr', ['threads']],
]

test.each(places)('"%s" is completed from all threads', async (line, offers) => {
  await using harness = await openSet()
  expect((await completion(line, harness.console)).offers.toSorted()).toEqual(offers)
})

test('Tab does not wait long for a thread that is blocked', async () => {
  await using harness = await openSet()
  harness.node.threads.freeze(1)
  const completing = completion('tell cl', harness.console)
  await harness.node.advance(250)
  expect((await completing).offers).toEqual(['clocks'])
  harness.node.threads.thaw(1)
})

test('notifies about failures in any thread and about thread loss', async () => {
  await using harness = await openSet()
  const told: string[] = []
  const notifications = new Notifications(harness.node, harness.style, (text) => void told.push(text))
  notifications.release()
  await harness.node.settle()
  harness.node.find('clicks')?.tell('crash')
  await harness.node.advance(1_000)
  expect(told.join('\n')).toMatch(/clicks failed: handler-failed.*\n.*clicks restarted/)
  harness.node.killThread(2)
  await harness.node.advance(1_000)
  expect(told.join('\n')).toMatch(/thread 2 thread-lost: thread-crashed/)
  notifications.close()
  harness.node.find('clicks')?.tell('crash')
  const before = told.length
  await harness.node.advance(1_000)
  expect(told).toHaveLength(before)
})

test('the banner says how many threads there are', async () => {
  await using harness = await openSet()
  expect(banner(harness.node, '1.0', harness.style)).toMatch(/^Troupe 1\.0, node local, 2 threads; /)
})

test('threads are listed with what is in them', async () => {
  await using harness = await openSet()
  const lines = (await harness.run('threads')).split('\n')
  expect(lines[0]).toMatch(/^SLOT +ID +STATUS +ROOTS +ACTORS +LOAD/)
  expect(lines.slice(1).map((line) => line.trim().split(/ +/).slice(0, 5))).toMatchObject([
    ['0', '0', 'main', '0', '0'],
    ['1', '1', 'up', '1', '1'],
    ['2', '2', 'up', '2', '3'],
  ])
})

test('without workers, threads prints one row and a hint', async () => {
  await using harness = await openConsole()
  expect(await harness.run('threads')).toMatch(/main[\s\S]*"troupe --threads 2" starts two workers/)
  for (const line of ['move clicks 1', 'spread', 'rebalance --dry-run'])
    expect((await harness.fail(line)).fault?.code).toBe('thread-unknown')
  expect(await harness.run('spawn counter a --place main', 'spawn counter b --place auto')).toBe('b')
  expect((await harness.fail('spawn counter c --place 1')).fault?.code).toBe('thread-unknown')
})

test('move prints its size and pause, and a dry run prints the plan', async () => {
  await using harness = await openSet()
  expect(await harness.run('move f 1 --dry-run')).toMatch(/^✖ state-unmovable: /)
  expect(await harness.console.execute('move f 1 --dry-run')).toEqual({ code: 1 })
  expect(await harness.run('move clicks 2 --dry-run')).toMatch(
    /^would move clicks from thread 1 to thread 2: 1 actor, about \d+ bytes$/,
  )
  expect(await harness.run('move clicks 2')).toMatch(
    /^✔ moved clicks from thread 1 to thread 2: .*, paused for 0ms$/,
  )
  expect(await harness.run('move clicks 2')).toBe('clicks is already in thread 2')
})

test('audit sums the counters of all threads', async () => {
  await using harness = await openSet()
  await harness.run('tell clicks increment', 'tell clocks crash')
  expect(await harness.run('audit')).toMatch(
    /^✔ every message is accounted for\naccepted +2 = 1 handled .* 1 dead[\s\S]*in transit +0 between 3 threads/,
  )
  harness.node.killThread(1)
  await harness.node.settle()
  expect(await harness.run('audit')).toMatch(/^lost +1 threads and their counters$/m)
})

test('accepts 0 to 63 threads', async () => {
  for (const threads of [-1, 64, 1.5]) {
    await using node = new TestNode({ threads })
    await expect(node.openThreads()).rejects.toMatchObject({ code: 'threads-invalid' })
  }
})

test('formats sizes compactly', () => {
  expect([1, 120, 1_536, 40 * 1_024, 3 * 2 ** 20, 5 * 2 ** 40].map((size) => sizeText(size))).toEqual([
    '1 byte',
    '120 bytes',
    '1.5 KiB',
    '40 KiB',
    '3.0 MiB',
    '5120 GiB',
  ])
})
