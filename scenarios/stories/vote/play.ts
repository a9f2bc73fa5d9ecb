// Vote scenario: a node is killed after each ballot, and the passed proposal is still executed once.
import { governance } from 'troupe/governance'
import { ledger } from 'troupe/ledger'
import { defineScenario } from 'troupe/testing'
import type { Fault } from 'troupe'

const people = ['ada', 'bob']

export const vote = defineScenario({
  summary: 'Two people and a policy vote while nodes are killed; the proposal is executed once.',
  nodes: 3,
  isDurable: true,
  modes: ['local'],
  acts: ['kill'],
  load: ['apps.ts'],
  config: {
    governance: {
      voters: [
        ...people.map((name) => ({ name })),
        { name: 'sceptic', policy: "function vote() { return 'no' }" },
      ],
    },
  },
  promise: 'passed with 2 of 3; 3 ballots and 1 execution in the ledger; 4 voters',

  async play(stage) {
    const gov = governance(stage.node)
    const { id } = await gov.propose({
      id: 'add-eve',
      kind: 'voter.add',
      title: 'Add eve',
      data: { name: 'eve' },
      rule: 'two-thirds',
    })
    await stage.until('the policy has voted', async () => (await gov.get(id)).tally.cast === 1, 60_000)
    for (const [index, voter] of people.entries()) {
      const { status, reason } = await gov.vote(id, { voter, choice: 'yes' })
      stage.say(`${voter} votes yes; the proposal is ${status}: ${reason}`)
      const victim = `n${index + 2}`
      await stage.kill(victim)
      await stage.start(victim)
      await gov
        .vote(id, { voter, choice: 'no' })
        .catch((fault: unknown) => stage.say((fault as Fault).message))
    }
    const { status, tally } = await gov.get(id)
    const count = async (kind: string) => (await ledger(stage.node).entries({ subject: id, kind })).length
    const recorded = `${await count('vote.cast')} ballots and ${await count('execution.done')} execution in the ledger`
    return `${status} with ${tally.yes} of ${tally.eligible}; ${recorded}; ${(await gov.voters()).length} voters`
  },
})
