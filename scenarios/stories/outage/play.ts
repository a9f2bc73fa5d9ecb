// Outage scenario: a supervision tree loses its database and its node together, and heals without an operator.
import { defineScenario } from 'troupe/testing'
import { database, shop } from './shop.ts'

/** Longer than the six attempts that a tree without a backoff gets. */
const outageMs = 25_000

export const outage = defineScenario({
  summary:
    'A supervision tree loses its database and its node together, and heals when the database returns.',
  nodes: 3,
  acts: ['kill'],
  load: ['./shop.ts'],
  promise: 'the shop served 0 of 20 jobs during the outage, and 20 after it',

  async play(stage) {
    const { node } = stage
    async function servedJobs(): Promise<number> {
      const jobs = Array.from({ length: 20 }, () => node.lookup('shop/mailers').ask('query'))
      return (await Promise.allSettled(jobs)).filter(({ status }) => status === 'fulfilled').length
    }
    const server = await node.spawn(database, { name: 'database', place: { node: 'n1' } })
    await node.spawn(shop, { name: 'shop', place: { node: 'n2' } })
    stage.say(`the shop on n2 serves ${await servedJobs()} of 20 jobs`)

    await server.ask('setUp', false)
    stage.say('the database is down')
    await stage.kill('n2')
    await stage.wait(outageMs)
    const during = await servedJobs()
    const connection = await node.admin.actor('shop/connection')
    stage.say(
      `the connection has retried ${connection?.restarts} times on ${connection?.node}, and the mailers wait for it`,
    )

    await server.ask('setUp', true)
    const backMs = stage.nowMs
    stage.say('the database is back')
    const after = await servedJobs()
    stage.say(`the shop has served ${after} jobs after ${Math.round(stage.nowMs - backMs)} ms`)
    await stage.start('n2')
    return `the shop served ${during} of 20 jobs during the outage, and ${after} after it`
  },
})
