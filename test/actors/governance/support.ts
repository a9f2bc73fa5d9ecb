// A node with governance and a command that counts its runs.
import { Fault, defineApp, defineCommand, param, startNode } from 'troupe'
import { governance } from 'troupe/governance'
import { onTestFinished } from 'vitest'
import { temporaryFolder } from '../ledger/support.ts'

export const people = [{ name: 'ada' }, { name: 'bob' }, { name: 'eve' }]

export async function startGovernance(config: object = { voters: people }, data = temporaryFolder()) {
  const runs: string[] = []
  const deploy = defineCommand({
    name: 'deploy',
    summary: 'Deploy a release.',
    role: 'admin',
    parameters: { release: param.text('the release') },
    run({ release }) {
      runs.push(release)
      if (release === 'broken')
        throw new Fault('release-invalid', 'The release is broken', { hint: 'Fix it.' })
    },
  })
  const app = defineApp({ name: 'releases', requires: ['governance'], commands: [deploy] })
  const node = await startNode({
    name: 'one',
    apps: ['governance', app],
    data,
    config: { governance: config },
  })
  onTestFinished(() => node.stop())
  const gov = governance(node)
  return {
    node,
    data,
    gov,
    runs,
    as: (id: string, name: string, input: object) =>
      node.apps.call<any>(name, input, { caller: { id, roles: ['voter'], kind: 'user' } }),
    async approve(id: string, voters = ['ada', 'bob']) {
      for (const voter of voters) await gov.vote(id, { voter, choice: 'yes' })
      return gov.wait(id)
    },
  }
}

export function codeOf(work: Promise<unknown>) {
  return work.then(
    () => 'accepted',
    (fault) => fault.code ?? String(fault),
  )
}
