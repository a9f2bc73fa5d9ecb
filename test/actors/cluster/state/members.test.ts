// Membership in the cluster state.
import { expect, test } from 'vitest'
import { decisionsMax } from '../../../../actors/cluster/state/decision.ts'
import { membersMax } from '../../../../actors/cluster/state/member.ts'
import { revokedPeersMax } from '../../../../actors/cluster/state/member-verbs.ts'
import { decision, Town } from './town.ts'

test('assigns the next member number, and the same one on a retry', () => {
  const town = new Town()
  expect(town.join('a')).toEqual({ type: 'joined', number: 1, view: 1 })
  expect(town.join('b')).toEqual({ type: 'joined', number: 2, view: 2 })
  expect(town.join('a')).toEqual({ type: 'joined', number: 1, view: 2 })
  expect(town.changes).toEqual([])
})

test('a restarted process atomically supersedes its previous member', () => {
  const town = new Town('a', 'b')
  expect(town.join('a', { uid: 'uid-2' })).toMatchObject({ type: 'joined', number: 3 })
  expect(town.changes.map(({ type }) => type).filter((type) => type.startsWith('member'))).toEqual([
    'member-ended',
    'member-joined',
  ])
  expect(town.state.ended().map(({ number, end }) => ({ number, end }))).toEqual([
    { number: 1, end: 'superseded' },
  ])
  expect(town.state.member(1)).toBeUndefined()
  expect(town.state.memberByName('a')?.number).toBe(3)
})

test('a removed process cannot rejoin with the same uid', () => {
  const town = new Town('a', 'b')
  town.remove(1)
  expect(town.join('a')).toMatchObject({ type: 'refused', code: 'member-ended' })
  town.join('a', { uid: 'uid-2' })
  expect(town.join('a')).toMatchObject({ code: 'member-ended' })
  expect(town.state.memberByName('a')).toMatchObject({ number: 3, uid: 'uid-2' })
})

test('a uid that another peer has is refused', () => {
  const town = new Town('a')
  expect(town.join('b', { uid: 'uid-a' })).toMatchObject({ code: 'member-ended' })
})

test('rejects a name held by another peer until that member ends', () => {
  const town = new Town('a', 'b')
  expect(town.join('a', { peer: 'other', uid: 'other' })).toMatchObject({ code: 'name-taken' })
  town.remove(1)
  expect(town.join('a', { peer: 'other', uid: 'other' })).toMatchObject({ type: 'joined', number: 3 })
})

test('a revoked peer is removed and rejected until the revocation is lifted', () => {
  const town = new Town('a', 'b')
  town.do({ type: 'revoke', peer: 'peer-a', decision })
  expect(town.state.member(1)).toBeUndefined()
  expect(town.state.ended()[0]).toMatchObject({ end: 'revoked', decision })
  expect(town.join('a', { uid: 'uid-2' })).toMatchObject({ code: 'member-revoked' })
  town.do({ type: 'pardon', peer: 'peer-a' })
  expect(town.join('a', { uid: 'uid-2' })).toMatchObject({ type: 'joined' })
})

test('limits the number of revoked peers', () => {
  const town = new Town()
  for (let count = 0; count < revokedPeersMax; count++)
    town.do({ type: 'revoke', peer: `peer-${count}`, decision })
  expect(town.do({ type: 'revoke', peer: 'one-more', decision })).toMatchObject({ code: 'revocations-full' })
  expect(town.do({ type: 'revoke', peer: 'peer-1', decision })).toMatchObject({ type: 'done' })
})

test('a full cluster rejects new members but allows restarts', () => {
  const town = new Town()
  for (let count = 0; count < membersMax; count++) town.join(`n${count}`)
  expect(town.join('one-more')).toMatchObject({ code: 'cluster-full' })
  expect(town.join('n7', { uid: 'uid-again' })).toMatchObject({ type: 'joined', number: membersMax + 1 })
})

test('rejects commands for unknown members', () => {
  const town = new Town('a')
  const commands = ['up', 'drain', 'update'] as const
  for (const type of commands) expect(town.do({ type, number: 9 })).toMatchObject({ code: 'member-unknown' })
  expect(town.remove(9)).toMatchObject({ code: 'member-unknown' })
  expect(town.do({ type: 'leave', number: 9, atMs: 1 })).toMatchObject({ code: 'member-unknown' })
  expect(town.claim(9, 'r')).toMatchObject({ code: 'member-unknown' })
  expect(town.do({ type: 'settle', member: 0, homes: [] })).toMatchObject({ code: 'member-unknown' })
  expect(town.do({ type: 'shed', member: 0, shards: [] })).toMatchObject({ code: 'member-unknown' })
  expect(town.do({ type: 'lease', member: 9, name: 'l' })).toMatchObject({ code: 'member-unknown' })
})

test('every member update except load creates a new view', () => {
  const town = new Town('a')
  const { view } = town.state
  town.do({ type: 'update', number: 1, load: 0.5 })
  expect(town.state.view).toBe(view)
  town.do({ type: 'update', number: 1, labels: ['z', 'a', 'z'] })
  expect(town.state.view).toBe(view + 1)
  expect(town.state.member(1)).toMatchObject({ load: 0.5, labels: ['a', 'z'] })
})

test('keeps recently ended members with their decisions', () => {
  const town = new Town('a')
  for (let count = 0; count < decisionsMax + 5; count++) {
    const joined = town.join(`n${count}`)
    if (joined.type === 'joined') town.remove(joined.number)
  }
  expect(town.state.ended().length).toBe(decisionsMax)
  expect(town.state.ended().at(-1)).toMatchObject({ name: `n${decisionsMax + 4}`, end: 'removed', decision })
})
