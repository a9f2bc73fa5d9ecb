// Tests authorization of council proposals.
import { expect, test } from 'vitest'
import { ClusterState } from '../../../../runtime/cluster/state/cluster-state.ts'
import { encodeCommand } from '../../../../runtime/cluster/commands/command-codec.ts'
import { untrustedTicketBase } from '../../../../runtime/cluster/state/home.ts'
import { mayPropose } from '../../../../node/cluster/consensus/proposal-authorization.ts'
import { voterIdOf } from '../../../../node/cluster/consensus/voter-id.ts'
import type { Claim, Command } from '../../../../runtime/cluster/commands/command.ts'
import type { ProposalAuthorizationDeps } from '../../../../node/cluster/consensus/proposal-authorization.ts'
import type { NodeKind } from '../../../../runtime/contracts/transport.ts'

function join(peer: string, kind: NodeKind): Command {
  const uid = Buffer.from(peer).toString('hex').padEnd(32, '0').slice(0, 32)
  return { type: 'join', peer, uid, name: peer, kind, addresses: [], labels: [], hosts: [], atMs: 1 }
}

const kinds: Readonly<Record<string, NodeKind>> = {
  founder: 'initial',
  friend: 'trusted',
  thief: 'trusted',
  laptop: 'local',
  relay: 'proxy',
}

/** A cluster of `founder`, `friend` and `laptop` (behind NAT). */
function founded(): ClusterState {
  const state = new ClusterState()
  state.apply(join('founder', 'initial'))
  state.apply(join('friend', 'trusted'))
  state.apply(join('laptop', 'local'))
  return state
}

function gateOf(facts: ClusterState): ProposalAuthorizationDeps {
  return { facts, goesAnywhere: (definition) => definition === 'avatar' }
}

function may(state: ClusterState, peer: string, command: Command): boolean {
  return mayPropose(gateOf(state), { seat: voterIdOf(peer), kind: kinds[peer] }, encodeCommand(command))
}

function claimOf(definition: string, onLoss: Claim['onLoss']): Claim {
  return {
    top: 'ada',
    ticket: untrustedTicketBase,
    definition,
    spec: new Uint8Array(0),
    onLoss,
    isSingleton: false,
  }
}

test('a join requires a certificate of the matching kind', () => {
  const all = Object.values(kinds)
  for (const state of [new ClusterState(), founded()]) {
    for (const [peer, own] of Object.entries(kinds))
      for (const kind of all) expect(may(state, peer, join(peer, kind))).toBe(kind === own)
    for (const kind of all) expect(may(state, 'stranger', join('stranger', kind))).toBe(false)
  }
})

test('rejects joins, claims and leaves on behalf of another node', () => {
  const state = founded()
  expect(may(state, 'friend', join('thief', 'trusted'))).toBe(false)
  const friend = state.memberByPeer('friend')!.number
  expect(may(state, 'laptop', { type: 'leave', number: friend, atMs: 1 })).toBe(false)
  expect(may(state, 'laptop', { type: 'claim', member: friend, claims: [] })).toBe(false)
  expect(may(state, 'friend', { type: 'leave', number: friend, atMs: 1 })).toBe(true)
})

test('only trusted nodes change settings and publish trust roots', () => {
  const state = founded()
  expect(may(state, 'founder', { type: 'set', key: 'trust.roots', value: 'x' })).toBe(true)
  expect(may(state, 'friend', { type: 'set', key: 'trust.roots', value: 'x' })).toBe(true)
  expect(may(state, 'friend', { type: 'set', key: 'colour', value: 'x' })).toBe(true)
  expect(may(state, 'laptop', { type: 'set', key: 'trust.roots', value: 'x' })).toBe(false)
  expect(may(state, 'laptop', { type: 'set', key: 'colour', value: 'x' })).toBe(false)
})

test('trusted nodes and the member control a drain; only the member declares itself ready', () => {
  const state = founded()
  const number = state.memberByPeer('friend')!.number
  const says = (type: 'drain' | 'up'): boolean[] =>
    ['founder', 'friend', 'laptop'].map((peer) => may(state, peer, { type, number }))
  expect([says('drain'), says('up')]).toEqual([
    [true, true, false],
    [false, true, false],
  ])
  state.apply({ type: 'drain', number })
  expect(says('up')).toEqual([true, true, false])
})

test('rejects remote removals and malformed commands', () => {
  const state = founded()
  const decision = { why: 'gone', atMs: 1, by: 1, facts: [] }
  expect(may(state, 'founder', { type: 'remove', number: 2, decision })).toBe(false)
  const founder = { seat: voterIdOf('founder'), kind: 'initial' } as const
  expect(mayPropose(gateOf(state), founder, Uint8Array.of(1, 2, 3))).toBe(false)
})

test('only the owner or a trusted node may rehome a root', () => {
  const state = founded()
  const [friend, laptop] = ['friend', 'laptop'].map((peer) => state.memberByPeer(peer)!.number)
  state.apply({ type: 'claim', member: laptop!, claims: [claimOf('avatar@1', 'wait')] })
  const { epoch } = state.home('ada')!
  const away: Command = { type: 'rehome', homes: [{ top: 'ada', epoch }], to: friend! }
  expect([may(state, 'laptop', away), may(state, 'friend', away)]).toEqual([true, true])
  state.apply(away)
  const back: Command = { ...away, to: laptop! }
  expect([may(state, 'laptop', back), may(state, 'stranger', back)]).toEqual([false, false])
})

test('an untrusted claim of a restricted definition must use the stop policy', () => {
  const state = founded()
  state.apply(join('relay', 'proxy'))
  const mayClaim = (peer: string, claim: Claim): boolean =>
    may(state, peer, { type: 'claim', member: state.memberByPeer(peer)!.number, claims: [claim] })
  for (const onLoss of ['rehome', 'wait', 'follow'] as const)
    for (const [peer, isAllowed] of [
      ['friend', true],
      ['laptop', false],
      ['relay', false],
    ] as const) {
      expect(mayClaim(peer, claimOf('ledger@1', onLoss))).toBe(isAllowed)
      expect(mayClaim(peer, claimOf('avatar@1', onLoss))).toBe(true)
    }
  expect(mayClaim('laptop', claimOf('ledger@1', 'stop'))).toBe(true)
  expect(mayClaim('laptop', { ...claimOf('avatar@1', 'stop'), ticket: 1 })).toBe(false)
})

test('an untrusted node cannot reuse a name for which roots of another node wait', () => {
  const state = founded()
  const number = state.memberByPeer('friend')!.number
  state.apply({ type: 'claim', member: number, claims: [claimOf('ledger@1', 'wait')] })
  state.apply({ type: 'leave', number, atMs: 1 })
  const asFriend = (peer: string): Command => ({ ...join(peer, kinds[peer]!), name: 'friend' }) as Command
  expect(may(state, 'relay', asFriend('relay'))).toBe(false)
  expect(may(state, 'thief', asFriend('thief'))).toBe(true)
  expect(may(state, 'relay', join('relay', 'proxy'))).toBe(true)
})

test('an untrusted node regains its own roots, but cannot go up while foreign roots wait', () => {
  const state = founded()
  const leaves = (peer: string, definition: string, top: string): void => {
    const { number } = state.memberByPeer(peer)!
    state.apply({ type: 'claim', member: number, claims: [{ ...claimOf(definition, 'wait'), top }] })
    state.apply({ type: 'leave', number, atMs: 1 })
  }
  leaves('laptop', 'unheard-of@1', 'ada')
  expect(may(state, 'laptop', join('laptop', 'local'))).toBe(true)
  const asFriend = { ...join('relay', 'proxy'), name: 'bob' } as Command
  state.apply(asFriend)
  const { number } = state.memberByPeer('relay')!
  expect(may(state, 'relay', { type: 'up', number })).toBe(true)
  expect(may(state, 'relay', { type: 'leave', number: number + 1, atMs: 1 })).toBe(false)
})
