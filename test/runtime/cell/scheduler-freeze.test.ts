// The scheduler guard freezes all turns until thaw.
import { expect, test } from 'vitest'
import { ManualClock } from '../../../scenarios/testing/manual-clock.ts'
import { notQueued, Scheduler } from '../../../runtime/cell/scheduler.ts'
import type { Runnable } from '../../../runtime/cell/scheduler.ts'

class Bench {
  readonly clock = new ManualClock()
  readonly turns: number[] = []
  untilMs = Infinity
  readonly scheduler = new Scheduler<Runnable>(this.clock, {
    turn: () => {
      this.turns.push(this.clock.now())
      return 1
    },
    wants: () => false,
  })

  constructor() {
    this.scheduler.guard(() => this.clock.now() < this.untilMs)
  }

  ready(): void {
    this.scheduler.ready({ runNext: undefined, readyMs: notQueued, cpu: 0 })
  }
}

test('a turn due after the guard expires waits for thaw', async () => {
  const bench = new Bench()
  bench.untilMs = 100
  await bench.clock.advance(100)
  bench.ready()
  await bench.clock.settle()
  expect([bench.turns, bench.scheduler.isFrozen]).toEqual([[], true])
  bench.ready()
  await bench.clock.settle()
  bench.untilMs = 300
  bench.scheduler.thaw()
  await bench.clock.settle()
  expect([bench.turns, bench.scheduler.isFrozen]).toEqual([[100, 100], false])
})

test('thaw freezes again while the guard returns false', async () => {
  const bench = new Bench()
  bench.untilMs = 0
  bench.ready()
  await bench.clock.settle()
  bench.scheduler.thaw()
  await bench.clock.settle()
  expect([bench.turns, bench.scheduler.isFrozen]).toEqual([[], true])
})

test('thaw has no effect unless frozen', async () => {
  const bench = new Bench()
  bench.scheduler.thaw()
  bench.ready()
  await bench.clock.settle()
  expect(bench.turns).toEqual([0])
})
