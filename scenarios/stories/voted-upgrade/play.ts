// Voted upgrade scenario: voters reject one rollout, a faulty release rolls back, and a good one is deployed.
import { fileURLToPath } from 'node:url'
import { governance } from 'troupe/governance'
import { defineScenario } from 'troupe/testing'
import { follow, quickHealing, timeoutMs } from '../self-heal/incidents.ts'
import { quotes } from './quotes.ts'
import type { ManagedNode, Requested } from 'troupe/healing'
import type { Stage } from 'troupe/testing'

const appFile = fileURLToPath(import.meta.url).replace(/play(\.\w+)$/, 'quotes$1')
const voters = ['operations', 'security', 'product']
const electorate = { voters: voters.map((name) => ({ name })) }
const common = [
  `--set=governance=${JSON.stringify(electorate)}`,
  `--app=${appFile}`,
  '--threads=0',
  `--set=healing=${JSON.stringify(quickHealing)}`,
]
const releases = Object.fromEntries(
  ['v1', 'v2', 'v3'].map((build) => [build, [...common, `--set=quotes.build=${build}`]]),
)

export const votedUpgrade = defineScenario({
  summary: 'An upgrade needs a vote; a faulty release rolls back and a good one keeps all state.',
  nodes: 1,
  isDurable: true,
  modes: ['local'],
  load: ['./quotes.ts'],
  config: {
    healing: {
      ...quickHealing,
      provider: { type: 'local', node: 'n1', attached: true, release: 'v1', releases },
    },
    governance: electorate,
  },
  promise: 'rejected: v1 v1; failed: v1 v1; succeeded: v3 v3; quotes runs v3 and lost 0 updates',

  async play(stage) {
    const { node } = stage
    for (let added = 0; added < 2; added++) await decide(stage, 'healing run', { action: 'add-node' }, 'yes')
    const service = await node.spawn(quotes, { name: 'quotes', place: { node: 'n1-1' } })
    const requests: Promise<number>[] = []
    const results = []
    {
      using _ = setInterval(() => {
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
    return `${results.join('; ')}; quotes runs ${build} and lost ${Math.max(0, acknowledged - served)} updates`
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
