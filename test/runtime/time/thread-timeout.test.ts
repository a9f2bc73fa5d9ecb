// Tests promise timeouts.
import { expect, test } from 'vitest'
import { ManualClock } from '../../../scenarios/testing/manual-clock.ts'
import { Runtime } from '../../../runtime/runtime.ts'
import { seededRandom } from '../../../runtime/contracts/random.ts'
import { SupervisionTree } from '../../../supervisors/tree.ts'
import { withTimeout } from '../../../runtime/time/timeout.ts'
import type { Host } from '../../../runtime/cell/cell.ts'

function make(): { clock: ManualClock; host: Host } {
  const clock = new ManualClock()
  const { host } = new Runtime({
    name: 'test',
    clock,
    random: seededRandom(1),
    supervision: new SupervisionTree(),
  })
  return { clock, host }
}

test('passes through a timely result or fault', async () => {
  const { host } = make()
  expect(await withTimeout(host, 100, Promise.resolve(1))).toBe(1)
  const broken = new Error('broken')
  await expect(withTimeout(host, 100, Promise.reject(broken))).rejects.toBe(broken)
})

test('times out with an unknown outcome and ignores a late result', async () => {
  const { clock, host } = make()
  const { promise, reject } = Promise.withResolvers<never>()
  const waited = withTimeout(host, 100, promise).catch((fault: unknown) => fault)
  await clock.advance(100)
  expect(await waited).toMatchObject({ code: 'thread-silent', outcome: 'unknown' })
  reject(new Error('too late'))
  await clock.settle()
})
