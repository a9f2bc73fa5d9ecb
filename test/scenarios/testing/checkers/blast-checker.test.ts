// Tests that C-BLAST detects a main thread stalled by a worker fault.
import { expect, test } from 'vitest'
import { checkBlast } from '../../../../scenarios/testing/checkers/check-blast.ts'
import type { RunLine } from '../../../../scenarios/testing/history/run-log.ts'

const fault = (number: number, kind: string, [fromMs, untilMs]: readonly [number, number]): RunLine[] => {
  const line = { type: 'fault', node: 'run', number, fault: kind, on: ['n1'] } as const
  return [
    { ...line, phase: 'begin', atMs: fromMs },
    { ...line, phase: 'end', atMs: untilMs },
  ]
}
const answers = (...times: readonly number[]): RunLine[] =>
  times.map((atMs) => ({ type: 'answered', atMs, node: 'n1.1', id: atMs, how: 'reply' }))

test('accepts steady replies and rejects a one-second gap', () => {
  const spin = fault(1, 'thread-spin', [5_000, 7_000])
  expect(checkBlast([...spin, ...answers(5_600, 6_500)])).toMatchObject({ holds: true })
  expect(checkBlast([...spin, ...answers(5_600)])).toMatchObject({ holds: false })
  expect(checkBlast(spin).reason).toBe('n1 got no answer for 2000 ms during thread-spin')
})

test('is inconclusive with overlapping faults or no thread fault', () => {
  const spin = fault(1, 'thread-spin', [5_000, 7_000])
  expect(checkBlast([...spin, ...fault(2, 'isolate', [6_000, 6_500])]).holds).toBe('unknown')
  expect(checkBlast(fault(1, 'kill', [5_000, 7_000])).holds).toBe('unknown')
})
