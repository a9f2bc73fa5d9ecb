// Tests that revocations apply locally at once and are published only by trusted nodes.
import { expect, test } from 'vitest'
import { address, TrustFixture } from './trust-fixture.ts'
import { ClusterState } from '../../../../runtime/cluster/state/cluster-state.ts'
import { makeToken, revoke } from '../../../../node/cluster/trust/trust-commands.ts'
import { RevocationWatch } from '../../../../node/cluster/trust/revocation-watch.ts'
import type { Cluster } from '../../../../node/cluster/cluster.ts'
import type { Command } from '../../../../runtime/cluster/commands/command.ts'

test.each([
  ['trusted', ['serial 0af3', '12D3KooWthief']],
  ['local', []],
  ['proxy', []],
] as const)('a %s node publishes these local revocations: %j', async (kind, told) => {
  const room = new TrustFixture()
  await room.found('/a')
  const founder = await room.open('/a')
  await room.join('/b', await makeToken('/a', { ...room.options, addresses: [address], kind }), founder)
  for (const [one, value] of [
    ['peer', '12D3KooWthief'],
    ['serial', '0af3'],
  ] as const)
    await revoke('/b', { kind: one, value, reason: 'stolen' }, room.options)
  const trust = await room.open('/b')
  const proposed: Command[] = []
  const facts = new ClusterState()
  const propose = (command: Command): Promise<unknown> => {
    proposed.push(command)
    return Promise.resolve(facts.apply(command).answer)
  }
  const councilClient = { facts, directory: { watch: () => () => undefined }, proposals: { propose } }
  const faults: unknown[] = []
  const watch = new RevocationWatch({
    clock: room.clock,
    trust,
    // Omitted members are unused.
    cluster: { councilClient, member: 2 } as unknown as Cluster,
    failed: (fault) => faults.push(fault),
  })
  await watch.stop()
  expect(
    proposed.map((command) => (command.type === 'revoke' ? command.peer : command.type)).toSorted(),
  ).toEqual(told.toSorted())
  expect([
    trust.credentials.admits('12D3KooWthief', 'ff'),
    trust.credentials.admits('x', '0af3'),
    faults,
  ]).toEqual([false, false, []])
})
