// Generates an application and its traffic from a seed, and records what its callers and its store end up with.
import { Fault, defineActor, definePool, defineWorkflow, workflowResult } from 'troupe'
import { expect } from 'vitest'
import { simulateNode } from '../../../bench/healing/simulated-node.ts'
import { seededRandom } from '../../../runtime/contracts/random.ts'

const patient = { timeoutMs: 200_000 }

/** Each returns its request. `call` is its dependency, and `store` receives its effects. */
const parts = {
  async ask({ node, name, call, store }) {
    const actor = defineActor(name, { on: { go: (_, job) => call(job).then(() => store(job.id, job)) } })
    return (job) => node.entity(actor, `k${job.id}`).ask('go', job)
  },
  async pool({ node, name, call, store, sleep, isDeclared }) {
    const worker = defineActor(`${name}-worker`, {
      state: () => ({ count: 0 }),
      on: {
        async go(self, job) {
          await sleep(400)
          await call({ ...job, ms: 0, isThrown: false })
          // Only a pool that declares no range may keep state in its workers.
          return store(job.id % 23, [job.id, self.metadata['caller'], isDeclared ? 0 : ++self.state.count])
        },
      },
    })
    const options = { worker, size: 2, routing: 'consistent-hash', key: (_, { id }: any) => id % 23 } as const
    const pool = await node.spawn(definePool(name, { ...options, ...(isDeclared && { sizeMax: 12 }) }), name)
    return (job) => pool.ask('go', job, { ...patient, metadata: { caller: `c${job.id % 3}` } })
  },
  async task({ node, name, call, store, sleep }) {
    const actor = defineActor(name, {
      on: {
        go: (self, job) =>
          self.task(() => sleep(35_000).then(() => call(job)), {
            done: 'done',
            failed: 'failed',
            context: self.defer(),
          }),
        done: (self, { context, value }) => self.reply(context, store(value, value)),
        failed: (self, { context, fault }) => self.reject(context, fault),
      },
    })
    const ref = await node.spawn(actor, name)
    return (job) => ref.ask('go', job, patient)
  },
  async stream({ node, name, call }) {
    const actor = defineActor(name, {
      on: {
        async *go(_, job) {
          for (const item of [1, 2]) yield item * (await call(job))
        },
      },
    })
    return (job) => Array.fromAsync(node.entity(actor, `k${job.id}`).stream('go', job))
  },
  async workflow({ node, name, call, store }) {
    const workflow = defineWorkflow(name, async (flow, job: any) => {
      const value = await flow.step('call', () => call(job), { retry: { attemptsMax: 1 } })
      return await flow.step('store', () => store(job.id, value))
    })
    node.entities(workflow)
    return async (job) => {
      if (job.id % 4 > 0) return null
      await node.entity(workflow, `k${job.id}`).ask('start', job)
      return await workflowResult(node.entity(workflow, `k${job.id}`))
    }
  },
  async batch({ node, name, store, sleep }) {
    const actor = defineActor(name, {
      state: () => ({ sum: 0 }),
      on: {
        go: (self, job) =>
          sleep(job.id === 400 ? 45_000 : 0).then(() => store(0, (self.state.sum += job.id))),
      },
    })
    const ref = await node.spawn(actor, name)
    return (job) => ref.ask('go', job, patient)
  },
}

/** What the dependency does with a job is decided when the job is sent, so both runs have the same faults. */
async function runApp(seed: number, hasHealing: boolean) {
  await using simulation = await simulateNode(hasHealing ? {} : 'off', { seed })
  const { node, sleep } = simulation
  const [results, stored] = [{}, {}]
  async function call({ id, ms, fails, isThrown }) {
    await sleep(ms)
    if (fails) throw isThrown ? new Error('503') : new Fault('api-unavailable', '503', { hint: 'Retry.' })
    return id
  }
  for (const [name, part] of Object.entries(parts)) {
    const random = seededRandom(`${seed} ${name}`)
    const pick = (...values) => values[random.integer(values.length)]
    const [from, length, slowMs, percent, isThrown] = [
      350 + random.integer(100),
      pick(200, 400),
      pick(50, 3_500, 4_500),
      pick(0, 30, 97, 100),
      pick(true, false),
    ]
    const store = (key, value) => ((stored[`${name} ${key}`] ??= []).push(value), value)
    const request = await part({ node, name, call, store, sleep, isDeclared: seed % 2 === 0 })
    const traffic = simulation.every(100, async (id) => {
      if (id === 899) traffic[Symbol.dispose]()
      const isBad = id >= from && id < from + length
      const job = { id, isThrown, ms: isBad ? slowMs : 50, fails: isBad && random.integer(100) < percent }
      results[`${name} ${id}`] = await request(job).then(
        (reply) => ({ reply }),
        ({ code }) => ({ code }),
      )
    })
  }
  while (Object.keys(results).length < 900 * Object.keys(parts).length) await simulation.run(10)
  return { results, stored, incidents: hasHealing ? await simulation.incidents() : [] }
}

export async function expectNoHarm(seed: number) {
  const [off, on] = [await runApp(seed, false), await runApp(seed, true)]
  expect(on.results).toEqual(off.results)
  expect(on.stored).toEqual(off.stored)
  const attempts = on.incidents.flatMap((incident) =>
    incident.attempts.map(({ option, approval }) => `${option.action} ${approval}`),
  )
  expect(attempts).toEqual(
    expect.arrayContaining(['restart vote', seed % 2 === 0 ? 'resize budget' : 'resize vote']),
  )
}
