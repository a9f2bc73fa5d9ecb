// Tests activation by the reminder poller.
import { mkdtempDisposableSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { expect, test } from 'vitest'
import { defineActor, startNode } from '../../../../index.ts'
import { ManualClock, startTestNode } from '../../../../scenarios/testing/index.ts'
import { MemoryJournal } from '../../../../node/journal/memory-journal.ts'
import { Fault } from '../../../../runtime/faults/fault.ts'

const rung: string[] = []

const alarm = defineActor('alarm', {
  state: (key: string) => ({ key, rung: 0 }),
  events: {
    rang(state) {
      state.rung++
    },
  },
  on: {
    set: (self, delayMs: number) => self.after(delayMs, 'ring', undefined, { durable: true }),
    async ring(self) {
      await self.persist('rang')
      rung.push(`${self.state.key} ${self.state.rung}`)
    },
  },
})

test.each([0, 2])('activates an entity when its reminder is due, with %s threads', async (threads) => {
  rung.length = 0
  await using node = await startTestNode({ threads })
  node.entities(alarm, { idleMs: 1_000 })
  await Promise.all([node.entity(alarm, 'a').ask('set', 60_000), node.advance(1)])
  await node.advance(10_000)
  expect(node.runtime.cellAt('alarm/a')).toBeUndefined()
  await node.advance(52_000)
  expect(rung).toEqual(['a 1'])
})

test('fires overdue reminders at startup and the rest on time', async () => {
  rung.length = 0
  const journal = new MemoryJournal(new ManualClock())
  const first = await startTestNode({ journal })
  await first.entity(alarm, 'early').ask('set', 10)
  await first.entity(alarm, 'late').ask('set', 30_000)
  const next = await startTestNode({ journal })
  await next.advance(20)
  next.entities(alarm)
  await next.advance(1_000)
  expect(rung).toEqual(['early 1'])
  await next.advance(30_000)
  expect(rung).toEqual(['early 1', 'late 1'])
  await next.stop()
})

test('timers of stopped roots do not block the timer of an entity', async () => {
  rung.length = 0
  const journal = new MemoryJournal(new ManualClock())
  const first = await startTestNode({ journal })
  for (let index = 0; index < 1_100; index++)
    await (await first.spawn(alarm, `root${index}`, 'root')).ask('set', 10)
  await first.entity(alarm, 'overdue').ask('set', 20)
  await first.entity(alarm, 'later').ask('set', 5_000)
  await using next = await startTestNode({ journal })
  await next.advance(100)
  next.entities(alarm)
  await next.advance(6_000)
  expect(rung).toEqual(['overdue 1', 'later 1'])
})

test.each([
  ['ask-expired', 6],
  ['card-declined', 1],
])('a timer whose handler throws %s five times runs %s times', async (code, expected) => {
  let attempts = 0
  const invoice = defineActor('invoice', {
    durable: 'state',
    on: {
      set: (self) => self.after(50, 'due', null, { durable: true }),
      due() {
        if (++attempts <= 5) throw new Fault(code, 'Cannot send', { hint: 'Retry.' })
      },
    },
  })
  await using node = await startTestNode()
  await node.entity(invoice, 'i', { idleMs: 1_000 }).ask('set')
  await node.advance(120_000)
  expect(attempts).toBe(expected)
})

test('an entity whose recovery outlasts idleMs handles its timer before it is passivated', async () => {
  let hasFired = false
  const device = defineActor('device', {
    events: { seen: () => void Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 200) },
    on: {
      seen(self) {
        self.after(900, 'silent', null, { durable: true })
        return self.persist('seen')
      },
      silent: () => void (hasFired = true),
    },
  })
  using folder = mkdtempDisposableSync(`${tmpdir()}/troupe-`)
  await using node = await startNode({ journal: folder.path })
  await node.entity(device, 'd', { idleMs: 100 }).ask('seen', undefined, { timeoutMs: 20_000 })
  await expect.poll(() => hasFired, { timeout: 30_000 }).toBe(true)
})
