// Graceful stops under clients that are never idle, and how a failure of Troupe's own checks is reported.
import { expect, test } from 'vitest'
import { defineApp, defineEntity } from 'troupe'
import { simulateApp } from 'troupe/testing'
import { useDefaultsBefore } from '../../support/defaults.ts'

const jar = defineEntity('jar', {
  state: () => ({ coins: 0 }),
  on: {
    async add({ state }, ms: number) {
      await new Promise((resolve) => void setTimeout(resolve, ms))
      return ++state.coins
    },
  },
})
const app = defineApp({
  name: 'jars',
  entities: [jar],
  access: { jar: { role: 'user', messages: ['add'] } },
})
/** Faults of seed 3. */
const [stopOfSome, stopOfAll] = [1, 19]

/** Ada's requests overlap. @returns the longest time for which Bob got no reply */
async function longestOutageMs(fault: number, addMs: number): Promise<number> {
  let longestMs = 0
  await simulateApp(app, {
    from: 3,
    seeds: 1,
    only: [fault],
    shrinkMs: 0,
    async workload({ as, sleep }) {
      const endMs = Date.now() + 35_000
      const add = (user: string, key: string, ms: number) =>
        as(user)
          .entity('jar', key)
          .ask('add', ms, { retry: { forMs: 100_000 }, timeoutMs: 60_000 })
      const busy = [0, 1, 2].map(async (index) => {
        await sleep(index * 330)
        while (Date.now() < endMs) await add('ada', `j${index}`, addMs)
      })
      for (let lastMs = Date.now(); lastMs < endMs; await sleep(200)) {
        await add('bob', 'b', 1)
        longestMs = Math.max(longestMs, Date.now() - lastMs)
        lastMs = Date.now()
      }
      await Promise.all(busy)
    },
  })
  return longestMs
}

test('a busy client does not prolong a stop of all nodes', async () => {
  expect(await longestOutageMs(stopOfAll, 1_000)).toBeLessThan(6_000)
})

test('a node may wait for a long handler while another node serves', async () => {
  expect(await longestOutageMs(stopOfSome, 18_000)).toBeLessThan(2_000)
})

test("a long outage fails as Troupe's own guarantee, with the node's name", async () => {
  useDefaultsBefore('refusesStragglersInFullStop')
  const report = await longestOutageMs(stopOfAll, 1_000).catch(String)
  expect(report).toMatch(/Troupe's own guarantees has failed.*C-ACCURACY: node [abc] .*15000 ms are allowed/)
  expect(report).toMatch(/ms {2}node [abc] has stopped/)
  expect(report).not.toMatch(/possible cause|handles add/)
})
