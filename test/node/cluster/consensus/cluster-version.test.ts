// Tests cluster version negotiation, which keeps replicas from diverging during upgrades.
import { expect, test } from 'vitest'
import { decodeResult, encodeCommand } from '../../../../runtime/cluster/commands/command-codec.ts'
import { StateReplica } from '../../../../node/cluster/consensus/state-replica.ts'
import {
  declaredVersion,
  fenceFor,
  supportedClusterVersion,
  requiredVersionOf,
} from '../../../../runtime/cluster/state/cluster-version.ts'
import { restoreState, snapshotState } from '../../../../runtime/cluster/state/state-snapshot.ts'
import { ClusterState } from '../../../../runtime/cluster/state/cluster-state.ts'
import type { CommandResult } from '../../../../runtime/cluster/commands/result.ts'
import type { Command } from '../../../../runtime/cluster/commands/command.ts'

const newer = supportedClusterVersion + 1

function join(name: string, supportedLevel?: number): Command {
  const uid = Buffer.from(name).toString('hex').padEnd(32, '0')
  const rest = { addresses: [], labels: [], hosts: [], atMs: 1 }
  return {
    type: 'join',
    peer: name,
    uid,
    name,
    kind: 'trusted',
    ...rest,
    ...(supportedLevel === undefined ? {} : { supportedLevel }),
  }
}

/** A command encoded by a newer version. */
function later(command: Command): Uint8Array {
  const bytes = encodeCommand(command)
  expect(bytes[0]).toBe(requiredVersionOf(command))
  bytes[0] = newer
  return bytes
}

class Log {
  readonly directory = new StateReplica()
  #index = 0

  take(bytes: Uint8Array | Command): CommandResult {
    const said = bytes instanceof Uint8Array ? bytes : encodeCommand(bytes)
    return decodeResult(this.directory.apply(++this.#index, said))
  }
}

test('raises the version once all members support it, then rejects older nodes', () => {
  const state = new ClusterState()
  const formatLevel = (): number => state.formatLevel
  state.apply(join('a', newer))
  expect(formatLevel()).toBe(newer)
  expect(state.apply(join('b')).answer).toMatchObject({ type: 'refused', code: 'member-outdated' })
  const mixed = new ClusterState()
  mixed.apply(join('a'))
  mixed.apply(join('b', newer))
  expect(mixed.formatLevel).toBe(1)
  // The same node starts again, upgraded.
  mixed.apply({ ...join('a', newer + 1), uid: 'anew' } as Command)
  expect(mixed.formatLevel).toBe(newer)
  expect(restoreState(snapshotState(mixed)).formatLevel).toBe(newer)
})

test('lets a crashed node rejoin with its old version during an upgrade', () => {
  const state = new ClusterState()
  for (const [name, supportedLevel] of [
    ['a', 1],
    ['b', newer],
    ['c', newer],
  ] as const)
    state.apply(join(name, supportedLevel))
  const decision = { why: 'gone', atMs: 1, by: 2, facts: [] }
  state.apply({ type: 'remove', number: 1, decision })
  expect(state.formatLevel).toBe(1)
  expect(state.apply({ ...join('a', 1), uid: 'anew' } as Command).answer.type).toBe('joined')
  expect(state.apply({ ...join('a', 1), uid: 'again' } as Command).answer.type).toBe('joined')
  expect(state.formatLevel).toBe(1)
})

test('all replicas reject a command above the cluster version', () => {
  const log = new Log()
  log.take(join('a'))
  expect(log.take(later({ type: 'set', key: 'colour', value: 'red' }))).toMatchObject({
    code: 'command-malformed',
  })
  expect(log.directory.facts.setting('colour')).toBeUndefined()
})

test('stops a replica that does not support the cluster version', () => {
  const log = new Log()
  log.take(join('a', newer))
  const said = later({ type: 'set', key: 'colour', value: 'red' })
  expect(() => log.take(said)).toThrow(expect.objectContaining({ code: 'council-outdated' }))
})

test('only finalize raises the level of 0.2.0, and only for the members that were checked', () => {
  const log = new Log()
  const { facts } = log.directory
  expect(declaredVersion(facts)).toBe(11)
  for (const name of ['a', 'b']) log.take(join(name, 3))
  for (const name of ['a', 'b'])
    log.take({ ...join(name, declaredVersion(facts)), uid: `new-${name}` } as Command)
  expect(log.take({ type: 'finalize', level: 4, lastMember: 3 })).toMatchObject({ type: 'refused' })
  expect(facts.formatLevel).toBe(3)
  log.take({ type: 'finalize', level: 4, lastMember: 4 })
  const before = log.directory.snapshot()
  for (const member of facts.members()) log.take(fenceFor(member, 4))
  expect([declaredVersion(facts), log.directory.snapshot()]).toEqual([4, before])
  expect(log.take(join('c', 3))).toMatchObject({ code: 'member-outdated' })
})
