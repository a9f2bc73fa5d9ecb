// Voted upgrade scenario: voters reject one rollout, a faulty release rolls back, and a good one is deployed.
// That release changes how entities are stored, so the final vote to roll it back has them converted.
import { fileURLToPath } from 'node:url'
import { governance } from 'troupe/governance'
import { defineScenario } from 'troupe/testing'
import { follow, quickHealing, timeoutMs } from '../self-heal/incidents.ts'
import { basket } from './baskets-v1.ts'
import { quotes } from './quotes.ts'
import type { ManagedNode, Requested } from 'troupe/healing'
import type { Stage } from 'troupe/testing'

const fileOf = (name: string): string => fileURLToPath(import.meta.url).replace(/play(\.\w+)$/, `${name}$1`)
const customers = Array.from({ length: 30 }, (_, index) => `customer-${index}`)
const voters = ['operations', 'security', 'product']
const electorate = { voters: voters.map((name) => ({ name })) }
const common = [
  `--set=governance=${JSON.stringify(electorate)}`,
  `--app=${fileOf('quotes')}`,
  '--threads=0',
  `--set=healing=${JSON.stringify(quickHealing)}`,
]
const releases = Object.fromEntries(
  ['v1', 'v2', 'v3'].map((build) => [
    build,
    [
      ...common,
      `--app=${fileOf(build === 'v3' ? 'baskets-v3' : 'baskets-v1')}`,
      `--set=quotes.build=${build}`,
    ],
  ]),
)

export const votedUpgrade = defineScenario({
  summary: 'An upgrade needs a vote; a faulty release rolls back and a good one keeps all state.',
  nodes: 1,
  isDurable: true,
  modes: ['local'],
  load: ['./quotes.ts', './baskets-v1.ts'],
  config: {
    healing: {
      ...quickHealing,
      provider: { type: 'local', node: 'n1', attached: true, release: 'v1', releases },
    },
    governance: electorate,
  },
  promise:
    'rejected: v1 v1; failed: v1 v1; succeeded: v3 v3; quotes runs v3 and lost 0 updates; rollback succeeded: v1 v1; 30 of 30 baskets kept their items',

  async play(stage) {
    const { node } = stage
    for (let added = 0; added < 2; added++) await decide(stage, 'healing run', { action: 'add-node' }, 'yes')
    const service = await node.spawn(quotes, { name: 'quotes', place: { node: 'n1-1' } })
    const requests: Promise<number>[] = []
    const results = []
    const addToAll = (): Promise<number[]> =>
      Promise.all(customers.map((key) => node.entity(basket, key).ask('add', undefined, { timeoutMs })))
    await addToAll()
    {
      using _ = setInterval(() => {
        // A release is undone unless the entities that it converts serve a request.
        const customer = customers[requests.length % customers.length] ?? ''
        node
          .entity(basket, customer)
          .ask('count', undefined, { timeoutMs })
          .catch(() => undefined)
        requests.push(
          service.ask('quote', undefined, { timeoutMs }).then(
            () => 1,
            () => 0,
          ),
        )
      }, 100)
      results.push(await decide(stage, 'healing upgrade', { release: 'v2' }, 'no'))
      results.push(await decide(stage, 'healing upgrade', { release: 'v2' }, 'yes'))
      results.push(await decide(stage, 'healing upgrade', { release: 'v3' }, 'yes'))
    }
    const acknowledged = (await Promise.all(requests)).reduce((sum, one) => sum + one, 1)
    const { build, served } = await service.ask('quote')
    results.push(`quotes runs ${build} and lost ${Math.max(0, acknowledged - served)} updates`)
    await addToAll()
    results.push(`rollback ${await decide(stage, 'healing rollback', {}, 'yes')}`)
    const kept = (await addToAll()).filter((count) => count === 3)
    return `${results.join('; ')}; ${kept.length} of ${customers.length} baskets kept their items`
  },
})

/** Requests an action, has two of the three voters decide, and returns its outcome and the nodes' releases. */
async function decide(stage: Stage, command: string, input: object, choice: 'yes' | 'no'): Promise<string> {
  const { node } = stage
  const { incident, proposal } = await node.apps.call<Requested>(command, input)
  for (const voter of voters.slice(0, 2)) await governance(node).vote(proposal ?? '', { voter, choice })
  const { attempts } = await follow(stage, incident)
  const nodes = await node.apps.call<ManagedNode[]>('healing nodes')
  return `${attempts[0]?.outcome}: ${nodes.map(({ release }) => release).join(' ')}`
}
