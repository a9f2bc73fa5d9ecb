// Property test of alarm ordering and cancellation.
import fc from 'fast-check'
import { expect, test } from 'vitest'
import { AlarmQueue } from '../../../scenarios/testing/alarm-queue.ts'

const step = fc.oneof(
  fc.record({ type: fc.constant('add' as const), atMs: fc.integer({ min: 0, max: 5 }) }),
  fc.record({ type: fc.constant('cancel' as const), which: fc.nat(20) }),
  fc.constant({ type: 'shift' as const }),
)

test('returns alarms in time and insertion order, skipping cancelled ones', () => {
  fc.assert(
    fc.property(fc.array(step, { maxLength: 60 }), (steps) => {
      const queue = new AlarmQueue()
      const set: { readonly atMs: number; readonly seq: number; cancel(): void }[] = []
      let waiting: typeof set = []
      let rung: number | undefined
      for (const [seq, one] of steps.entries()) {
        if (one.type === 'add') {
          const entry = { atMs: one.atMs, seq, ...queue.add(one.atMs, () => void (rung = seq)) }
          set.push(entry)
          waiting.push(entry)
        } else if (one.type === 'cancel') {
          const entry = set[one.which]
          entry?.cancel()
          waiting = waiting.filter((other) => other !== entry)
        } else {
          const [next] = waiting.toSorted((a, b) => a.atMs - b.atMs || a.seq - b.seq)
          rung = undefined
          queue.shift()?.()
          expect(rung).toBe(next?.seq)
          waiting = waiting.filter((other) => other !== next)
        }
        expect(queue.count).toBe(waiting.length)
        expect(queue.nextMs).toBe(Math.min(Infinity, ...waiting.map(({ atMs }) => atMs)))
      }
    }),
  )
})
