// Autoscaling scenario: a pool and then the cluster grow under load and shrink when it ends.
import { fileURLToPath } from 'node:url'
import { defineScenario } from 'troupe/testing'
import { follow, quickHealing, timeoutMs } from '../self-heal/incidents.ts'
import { downloaders, encoder } from './thumbnails.ts'
import type { Stage } from 'troupe/testing'

const appFile = fileURLToPath(import.meta.url).replace(/play(\.\w+)$/, 'thumbnails$1')
const healing = {
  ...quickHealing,
  intervalMs: 400,
  backlog: 20,
  idleMs: 2_000,
  loadPercent: 90,
  nodesMin: 2,
  nodesMax: 3,
}
const policy =
  "function vote({ data }) { return ['add-node', 'remove-node'].includes(data.action) ? 'yes' : 'no' }"
const governance = { voters: [{ name: 'capacity', policy }] }
const current = [
  `--app=${appFile}`,
  '--threads=1',
  `--set=healing=${JSON.stringify(healing)}`,
  `--set=governance=${JSON.stringify(governance)}`,
]

export const autoscale = defineScenario({
  summary: 'A pool and the cluster grow under load and shrink when it ends.',
  nodes: 1,
  threads: 1,
  isDurable: true,
  modes: ['local'],
  load: ['./thumbnails.ts'],
  config: {
    healing: {
      ...healing,
      provider: { type: 'local', node: 'n1', attached: true, release: 'current', releases: { current } },
    },
    governance,
  },
  promise:
    'the pool grew and returned to 2 workers with 0 failed requests; the cluster went from 2 to 3 to 2 nodes',
  play: async (stage) => `${await scalePool(stage)}; ${await scaleCluster(stage)}`,
})

async function scalePool(stage: Stage): Promise<string> {
  const pool = await stage.node.spawn(downloaders, 'downloaders')
  const size = async (): Promise<number> => (await pool.ask('poolStatus')).size
  const requests: Promise<number>[] = []
  stage.say('20 requests per second arrive at a pool that handles 10')
  {
    using _ = setInterval(() => {
      requests.push(
        pool.ask('download', undefined, { timeoutMs }).then(
          () => 0,
          () => 1,
        ),
      )
    }, 50)
    await follow(stage, 'pool-overload')
  }
  const peak = await size()
  stage.say(`the requests end; the pool has ${peak} workers`)
  await follow(stage, 'pool-idle')
  await stage.until('the return to the declared size', async () => (await size()) === 2, timeoutMs)
  const failed = (await Promise.all(requests)).reduce((sum, one) => sum + one, 0)
  return `the pool ${peak > 2 ? 'grew' : 'did not grow'} and returned to ${await size()} workers with ${failed} failed requests`
}

async function scaleCluster(stage: Stage): Promise<string> {
  const { node } = stage
  const names = (await node.admin.nodes()).map(({ name }) => name)
  const encoders = []
  for (const name of names)
    for (let index = 0; index < 5; index++)
      encoders.push(await node.spawn(encoder, { name: `encoder-${name}-${index}`, place: { node: name } }))
  stage.say(`${encoders.length} encoders fill the worker threads of both nodes`)
  await follow(stage, 'cluster-overload')
  const peak = (await node.admin.nodes()).length
  for (const one of encoders) await node.admin.stop(one)
  stage.say('the encoders stop')
  await follow(stage, 'cluster-idle')
  // A burst of load withdraws a proposal to scale in, and a later incident makes it again.
  await stage.until('the removal of a node', async () => (await node.admin.nodes()).length < peak, timeoutMs)
  return `the cluster went from ${names.length} to ${peak} to ${(await node.admin.nodes()).length} nodes`
}
