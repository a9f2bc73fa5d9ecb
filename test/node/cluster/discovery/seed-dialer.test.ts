// Tests seed dialling and its backoff.
import { expect, test } from 'vitest'
import { ManualClock } from '../../../../scenarios/testing/manual-clock.ts'
import { SeedDialer, seedDialEveryMs } from '../../../../node/cluster/discovery/seed-dialer.ts'
import { seededRandom } from '../../../../runtime/contracts/random.ts'
import type { DialTarget } from '../../../../runtime/contracts/transport.ts'

class Search {
  readonly clock = new ManualClock()
  targets: DialTarget[] = [{ addresses: ['memory/a'] }]
  readonly triesMs: number[] = []
  meet: () => Promise<unknown> = () => Promise.reject(new Error('unreachable'))
  readonly seeker = new SeedDialer({
    clock: this.clock,
    random: seededRandom('seeker'),
    targets: () => this.targets,
    handshake: () => {
      this.triesMs.push(this.clock.now())
      return this.meet()
    },
  })
}

test('keeps retrying with backoff', async () => {
  const search = new Search()
  search.seeker.start()
  await search.clock.advance(120_000)
  const gaps = search.triesMs.slice(1).map((ms, index) => ms - (search.triesMs[index] ?? 0))
  expect(Math.min(...gaps)).toBeGreaterThanOrEqual(seedDialEveryMs)
  expect(Math.max(...gaps)).toBeLessThanOrEqual(15_000 + seedDialEveryMs)
  expect(gaps.at(-1)).toBeGreaterThan(5_000)
  search.seeker.close()
})

test('dials a target once at a time and records the first failure', async () => {
  const search = new Search()
  const dial = Promise.withResolvers<unknown>()
  search.meet = () => dial.promise
  search.seeker.start()
  await search.clock.advance(10 * seedDialEveryMs)
  expect(search.triesMs).toHaveLength(1)
  dial.reject(new Error('late'))
  await search.clock.settle()
  expect([...search.seeker.failures.keys()]).toEqual(['memory/a'])
  search.seeker.close()
})

test('resets the backoff after a success', async () => {
  const search = new Search()
  search.seeker.start()
  await search.clock.advance(60_000)
  search.meet = () => Promise.resolve()
  await search.clock.advance(20_000)
  expect(search.seeker.failures.size).toBe(0)
  const before = search.triesMs.length
  await search.clock.advance(2 * seedDialEveryMs)
  expect(search.triesMs.length).toBeGreaterThan(before)
  search.seeker.close()
})

test('drops the failure of a removed target, even if the dial ends later', async () => {
  const search = new Search()
  search.seeker.start()
  await search.clock.settle()
  const dial = Promise.withResolvers<unknown>()
  search.meet = () => dial.promise
  search.targets.push({ peer: 'b', addresses: [] })
  await search.clock.advance(seedDialEveryMs)
  search.targets = []
  await search.clock.advance(seedDialEveryMs)
  dial.reject(new Error('late'))
  await search.clock.settle()
  expect([...search.seeker.failures.keys()]).toEqual([])
  search.seeker.close()
})

test('stops dialling once closed', async () => {
  const search = new Search()
  search.seeker.start()
  search.seeker.close()
  await search.clock.advance(60_000)
  expect([search.triesMs.length, search.clock.nextAlarmMs]).toEqual([1, Infinity])
})
