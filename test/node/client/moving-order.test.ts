// One client's messages keep their order while their entity moves or is slow.
import { expect, test } from 'vitest'
import { seededRandom } from '../../../runtime/contracts/random.ts'
import { Venue } from '../features/rooms/venue.ts'
import { pace } from './gates-app.ts'

const app = new URL('gates-app.ts', import.meta.url).href
const retry = { retry: true }

test.each([
  { store: 'embedded', threads: 0, pauseMs: 1 },
  { store: 'embedded', threads: 1, pauseMs: 4 },
  { store: 'postgres', threads: 0, pauseMs: 4 },
  { store: 'postgres', threads: 1, pauseMs: 1 },
])('no plain ask overtakes a retried ask in a handoff: %o', async ({ pauseMs, ...options }) => {
  await using venue = await Venue.open(['a', 'b', 'c'], { ...options, app })
  const [owner, other] = venue.around('gate/main')
  const entity = venue.user('ada', [other]).client.entity('gate', 'main')
  const random = seededRandom(JSON.stringify(options))
  const counts = [await venue.through(entity.ask('count'))]
  const waits = []
  for (let round = 0; round < 100; round++) {
    if (round === 10) waits.push(venue.node(other).cluster.drain(venue.node(owner).cluster.member))
    // Neither stores a key, and the pause lets the handoff fall right behind it.
    waits.push(
      entity
        .ask(['label', 'checked'][random.integer(2)], '', retry)
        .catch(({ code }) => expect(code).toBe('gate-closed')),
    )
    await venue.advance(pauseMs)
    counts.push(entity.ask('count', undefined, retry), entity.ask('count'))
  }
  expect(await venue.through(Promise.all(counts))).toEqual(counts.map((_, index) => index + 1))
  await venue.through(Promise.all(waits))
  expect(venue.around('gate/main')[0]).not.toBe(owner)
})

test.each([
  { threads: 0, ruleMs: 5, handlerMs: 30, stallMs: 0 },
  { threads: 1, ruleMs: 5, handlerMs: 30, stallMs: 0 },
  { threads: 1, ruleMs: 15, handlerMs: 1, stallMs: 5_500 },
])(
  'a backlog beyond the timeout is handled once and in order: %o',
  async ({ threads, ruleMs, handlerMs, stallMs }) => {
    await using venue = await Venue.open(['a'], { app, threads })
    const entity = venue.user('ada').client.entity('gate', 'main')
    const sleep = (ms) => new Promise((resolve) => void venue.clock.alarm(venue.clock.now() + ms, resolve))
    const stalls = [stallMs]
    pace.rule = () => sleep(ruleMs)
    pace.handler = () => sleep(handlerMs + (stalls.pop() ?? 0))
    const counts = Array.from({ length: 500 }, () =>
      entity.ask('slow', undefined, retry).catch(({ code }) => code),
    )
    expect(await venue.through(Promise.all(counts))).toEqual(counts.map((_, index) => index + 1))
  },
)
