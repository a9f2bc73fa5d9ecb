import { expect, test } from 'vitest'
import { runIndexMin, TimerRun } from '../../../runtime/time/timer-run.ts'

test('keeps its order and stays small while short-lived timers pass an old one', () => {
  const run = new TimerRun<{ dueMs: number; heapIndex: number }>()
  const kept = []
  let slotMax = 0
  for (let dueMs = 0; dueMs < 50_000; dueMs++) {
    const entry = { dueMs, heapIndex: -1 }
    run.push(entry)
    slotMax = Math.max(slotMax, entry.heapIndex - runIndexMin)
    if (dueMs % 10_000 === 0) kept.push(entry)
    else run.remove(entry)
  }
  expect(slotMax).toBeLessThan(2_000)
  for (const entry of kept) {
    expect(run.first).toBe(entry)
    run.remove(entry)
  }
  expect([run.count, run.first]).toEqual([0, undefined])
})
