// Tests distributing root certificates and revocations.
import { expect, test } from 'vitest'
import { Authority } from '../../../../node/cluster/trust/authority.ts'
import { ClusterState } from '../../../../runtime/cluster/state/cluster-state.ts'
import { SharedTrust } from '../../../../node/cluster/trust/shared-trust.ts'
import { TrustFixture } from './trust-fixture.ts'
import { agreedName, ofAgreedName } from '../../../../node/cluster/trust/revocations.ts'
import type { ClusterChange } from '../../../../runtime/cluster/state/change.ts'
import type { OwnTrust } from '../../../../node/cluster/trust/shared-trust.ts'
import type { Command } from '../../../../runtime/cluster/commands/command.ts'

class Place {
  readonly believed: (readonly string[])[] = []
  readonly revoked: string[] = []
  readonly failed: unknown[] = []
  readonly shared: SharedTrust
  refuses = false

  constructor(state: ClusterState, propose: (command: Command) => void, roots?: readonly string[]) {
    this.shared = new SharedTrust({
      trust: {
        authority: roots === undefined ? undefined : { endorsed: { roots, signature: Uint8Array.of(7) } },
        acceptRoots: ({ roots: all }) => {
          if (this.refuses) return Promise.reject(new Error('the disk is full'))
          this.believed.push(all)
          return Promise.resolve()
        },
        revoke: ({ value }) => {
          this.revoked.push(value)
          return Promise.resolve()
        },
      },
      facts: () => state,
      nowMs: () => 5,
      propose: (command) => {
        propose(command)
        return Promise.resolve()
      },
      failed: (fault) => this.failed.push(fault),
    })
  }
}

function bench(roots: readonly string[]): {
  readonly state: ClusterState
  readonly founder: Place
  readonly other: Place
  readonly changes: ClusterChange[]
  readonly apply: (command: Command) => void
} {
  const state = new ClusterState()
  const changes: ClusterChange[] = []
  const apply = (command: Command): void => {
    for (const change of state.apply(command).changes) {
      changes.push(change)
      founder.shared.changed(change)
      other.shared.changed(change)
    }
  }
  const founder = new Place(state, apply, roots)
  const other = new Place(state, apply)
  return { state, founder, other, changes, apply }
}

const roots = ['A'.repeat(7_500), 'B'.repeat(7_500)]

test('distributes complete roots to current and later members', async () => {
  const { state, founder, other } = bench(roots)
  await founder.shared.begin()
  await Promise.resolve()
  expect(other.believed).toEqual([roots])
  const late = new Place(state, () => undefined)
  await late.shared.begin()
  await Promise.resolve()
  expect(late.believed).toEqual([roots])
  expect(founder.believed).toEqual([])
})

test('does not republish unchanged roots', async () => {
  const { founder, changes } = bench(roots)
  await founder.shared.begin()
  const count = changes.length
  await founder.shared.begin()
  expect(changes).toHaveLength(count)
})

test('ignores chunks that do not match the manifest', async () => {
  const { founder, other, apply } = bench(roots)
  await founder.shared.begin()
  await Promise.resolve()
  apply({ type: 'set', key: 'trust.roots.0', value: 'C' })
  apply({ type: 'set', key: 'trust.roots', value: `4 ${'0'.repeat(64)}` })
  apply({ type: 'set', key: 'trust.roots', value: '999999999 x' })
  await Promise.resolve()
  expect(other.believed).toEqual([roots])
})

test('propagates a revocation, including to late nodes', async () => {
  const { state, other, apply } = bench(roots)
  const decision = { why: 'stolen', atMs: 1, by: 0, facts: [] }
  apply({ type: 'revoke', peer: '12D3KooWpeer', decision })
  await Promise.resolve()
  expect(other.revoked).toEqual(['12D3KooWpeer'])
  const late = new Place(state, () => undefined)
  await late.shared.begin()
  await Promise.resolve()
  expect(late.revoked).toEqual(['12D3KooWpeer'])
})

test('revokes a certificate by serial number without treating it as a peer id', () => {
  for (const revoked of [
    { kind: 'serial', value: '0af3' },
    { kind: 'peer', value: '12D3KooWpeer' },
  ] as const)
    expect(ofAgreedName(agreedName(revoked))).toEqual(revoked)
  expect(agreedName({ kind: 'serial', value: '0af3' })).toBe('serial 0af3')
})

test('reports a failed update and applies later ones', async () => {
  const { founder, other, apply } = bench(roots)
  other.refuses = true
  await founder.shared.begin()
  apply({ type: 'revoke', peer: '12D3KooWpeer', decision: { why: 'stolen', atMs: 1, by: 0, facts: [] } })
  await new Promise(setImmediate)
  expect([other.failed.length, other.revoked]).toEqual([1, ['12D3KooWpeer']])
})

test('rejects roots that no trusted authority has signed', async () => {
  const room = new TrustFixture()
  await room.found('/a')
  const founder = await room.open('/a')
  await room.join('/b', await room.token('/a'), founder)
  const node = await room.open('/b')
  const state = new ClusterState()
  const refused = Promise.withResolvers<unknown>()
  const sharedBy = (trust: OwnTrust): SharedTrust =>
    new SharedTrust({
      trust,
      facts: () => state,
      nowMs: () => room.clock.wall(),
      propose: (command) => Promise.resolve(state.apply(command)),
      failed: refused.resolve,
    })
  const believes = new Promise<void>((resolve) => node.credentials.watch(resolve))
  await founder.rotate()
  await sharedBy(founder).begin()
  await sharedBy(node).begin()
  await believes
  expect(node.credentials.roots).toEqual(founder.authority!.roots)
  const authority = Authority.make(node.cluster, room.clock.wall()).rotate(room.clock.wall())
  await sharedBy({ authority, acceptRoots: () => Promise.resolve(), revoke: () => Promise.resolve() }).begin()
  await sharedBy(node).begin()
  expect(await refused.promise).toMatchObject({ code: 'authority-foreign' })
  expect(node.credentials.roots).toEqual(founder.authority!.roots)
})
