// Graceful stops under clients that are never idle, and how a failure of Troupe's own checks is reported.
import { expect, onTestFinished, test, vi } from 'vitest'
import { defineApp, defineCommand, defineEntity, defineWorkflow, param } from 'troupe'
import { simulateApp } from 'troupe/testing'
import { ClientMoves } from '../../../node/cluster/shutdown/client-moves.ts'
import { Shutdown } from '../../../node/cluster/shutdown/shutdown.ts'
import { anything } from '../../support/schemas.ts'

const wait = (ms: number) => new Promise((resolve) => void setTimeout(resolve, ms))
const jar = defineEntity('jar', {
  state: () => ({ coins: 0 }),
  accepts: { add: anything, polish: anything },
  on: {
    async add({ state }, ms: number) {
      await wait(ms)
      return ++state.coins
    },
    polish: (self, ms: number) => void self.task(() => wait(ms)),
  },
})
const job = defineWorkflow(
  'job',
  (flow, ms: number) => flow.step('work', () => wait(ms), { timeoutMs: 100_000 }),
  { accepts: { start: anything } },
)
const count = defineCommand({
  name: 'jars count',
  summary: 'Count slowly.',
  role: 'user',
  parameters: { ms: param.number('how long') },
  run: ({ ms }) => wait(ms),
})
const app = defineApp({
  name: 'jars',
  entities: [jar, job],
  commands: [count],
  access: { jar: { role: 'user', messages: ['add', 'polish'] }, job: { role: 'user', messages: ['start'] } },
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
  const moveAll = Reflect.get(ClientMoves.prototype, 'moveAll')
  // The planted bug: a stopping node serves its busy client although no other node is up.
  using _ = vi.spyOn(ClientMoves.prototype, 'moveAll').mockImplementation(function (withinMs) {
    return moveAll.call(this, withinMs)
  })
  const report = await longestOutageMs(stopOfAll, 1_000).catch(String)
  expect(report).toMatch(/Troupe's own guarantees has failed.*C-ACCURACY: node [abc] .*15000 ms are allowed/)
  expect(report).toMatch(/ms {2}node [abc] has stopped/)
  expect(report).not.toMatch(/possible cause|handles add/)
})

const patiently = { retry: { forMs: 200_000 }, timeoutMs: 60_000 }

/** The work begins three seconds before all nodes stop. */
function stopDuring(work): Promise<void> {
  return simulateApp(app, {
    from: 3,
    seeds: 1,
    only: [stopOfAll],
    shrinkMs: 0,
    async workload({ as, sleep }) {
      await sleep(11_000)
      await Promise.all([work(as('ada')), sleep(40_000)])
    },
  })
}

test.for([
  ['a handler', (ada) => ada.entity('jar', 'j').ask('add', 20_000, patiently)],
  ['a handler that outlasts the timeout', (ada) => ada.entity('jar', 'j').ask('add', 50_000, patiently)],
  ['a task', (ada) => ada.entity('jar', 'j').ask('polish', 20_000, patiently)],
  ['a step', (ada) => ada.entity('job', 'j').ask('start', 20_000, patiently)],
  ['a command', (ada) => ada.call('jars count', { ms: 20_000 }, patiently)],
  [
    'a mailbox of short messages',
    (ada) =>
      Promise.all(Array.from({ length: 22 }, () => ada.entity('jar', 'j').ask('add', 1_000, patiently))),
  ],
] as const)('a stop of all nodes may wait for %s', async ([, work]) => {
  await expect(stopDuring(work)).resolves.toBeUndefined()
})

test('a stop of all nodes that goes on after its work has ended is an outage', async () => {
  const stopNode = Reflect.get(Shutdown.prototype, 'stopNode')
  const spy = vi.spyOn(Shutdown.prototype, 'stopNode').mockImplementation(async function (...args) {
    await wait(19_000)
    return stopNode.apply(this, args)
  })
  onTestFinished(() => spy.mockRestore())
  await expect(stopDuring((ada) => ada.entity('jar', 'j').ask('add', 5_000, patiently))).rejects.toThrow(
    /C-ACCURACY: node [abc] .*15000 ms are allowed/,
  )
})
