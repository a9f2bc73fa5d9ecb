// A vote among 100 simulated nodes. Each hosts a voter actor that signs with its own ML-DSA-65 key.
import { strictEqual } from 'node:assert'
import { defineActor } from 'troupe'
import { generateVoterKey, governance, signBallot, verifyProposal } from 'troupe/governance'
import { ledger } from 'troupe/ledger'
import { TestCluster } from '../../scenarios/testing/test-cluster.ts'
import type { Choice, VoterKey } from 'troupe/governance'
import type { Workloads } from '../standalone.ts'

const nodeCount = 100
/** The others are untrusted, so they have no cluster key and can only submit ballots. */
const trustedCount = 5

const nodeVoter = defineActor('node-voter', {
  state: (key: VoterKey) => ({ key }),
  on: {
    async vote(self, { id, choice }: { id: string; choice: Choice }) {
      const proposal = await governance(self).get(id)
      await governance(self).submit(signBallot(proposal, { voter: self.node.name, choice }, self.state.key))
    },
  },
})

export const workloads: Workloads = {
  async vote(report) {
    const show = (metric: string, value: number, unit: string) =>
      report({ peer: 'troupe', metric, value, unit })
    await using cluster = new TestCluster()
    const members = Array.from({ length: nodeCount }, (_, index) => ({
      name: `n${index}`,
      key: generateVoterKey(),
    }))
    const voters = members.map(({ name, key }) => ({ name, publicKey: key.publicKey }))
    // Checkpoints run on the real clock, so they would make the simulation depend on the machine's speed.
    const config = { governance: { voters }, ledger: { checkpointMs: 86_400_000 } }
    const options = { load: ['troupe/governance'], config, strict: false }
    const names = members.map(({ name }) => name)
    const seeds = names.slice(0, trustedCount)
    await cluster.startAll(seeds, options)
    await cluster.through(
      Promise.all(
        names.slice(trustedCount).map((name) => cluster.begin(name, { ...options, seeds, kind: 'local' })),
      ),
    )
    const refs = await cluster.through(
      Promise.all(
        members.map(({ name, key }) => cluster.node(name).node.spawn(nodeVoter, `voters/${name}`, key)),
      ),
    )

    const { node } = cluster.node('n0')
    const [simulatedMs, cpu] = [cluster.clock.now(), process.cpuUsage()]
    const { id } = await cluster.through(
      governance(node).propose({ title: 'Upgrade', rule: 'two-thirds', quorumPercent: 100 }),
    )
    await cluster.through(
      Promise.all(refs.map((ref, index) => ref.ask('vote', { id, choice: index < 67 ? 'yes' : 'no' }))),
    )
    const { user, system } = process.cpuUsage(cpu)
    show('simulated time', cluster.clock.now() - simulatedMs, 'ms')
    show('CPU time of all nodes', (user + system) / 1_000, 'ms')

    const { status, ballots } = await verifyProposal(await cluster.through(governance(node).export(id)))
    const entries = await cluster.through(ledger(node).entries({ kind: 'vote.cast', limit: 1_000 }))
    strictEqual(status, 'passed')
    show('verified', ballots, 'ballots')
    show('in the ledger', entries.length, 'ballots')
    for (const { name, node: stopped } of cluster.running) {
      await cluster.through(stopped.apps.stop())
      cluster.kill(name)
      stopped.apps.close()
    }
  },
}
