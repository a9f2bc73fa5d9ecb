// Membership in the cluster state.
import { expect, test } from 'vitest'
import { decisionsMax } from '../../../../runtime/cluster/state/decision.ts'
import { membersMax } from '../../../../runtime/cluster/state/member.ts'
import { revokedPeersMax } from '../../../../runtime/cluster/commands/member-handlers.ts'
import { decision, StateFixture } from './state-fixture.ts'

test('assigns the next member number, and the same one on a retry', () => {
  const fixture = new StateFixture()
  expect(fixture.join('a')).toEqual({ type: 'joined', number: 1, view: 1 })
  expect(fixture.join('b')).toEqual({ type: 'joined', number: 2, view: 2 })
  expect(fixture.join('a')).toEqual({ type: 'joined', number: 1, view: 2 })
  expect(fixture.changes).toEqual([])
})

test('a restarted process atomically supersedes its previous member', () => {
  const fixture = new StateFixture('a', 'b')
  expect(fixture.join('a', { uid: 'uid-2' })).toMatchObject({ type: 'joined', number: 3 })
  expect(fixture.changes.map(({ type }) => type).filter((type) => type.startsWith('member'))).toEqual([
    'member-ended',
    'member-joined',
  ])
  expect(fixture.state.ended().map(({ number, end }) => ({ number, end }))).toEqual([
    { number: 1, end: 'superseded' },
  ])
  expect(fixture.state.member(1)).toBeUndefined()
  expect(fixture.state.memberByName('a')?.number).toBe(3)
})

test('a removed process cannot rejoin with the same uid', () => {
  const fixture = new StateFixture('a', 'b')
  fixture.remove(1)
  expect(fixture.join('a')).toMatchObject({ type: 'refused', code: 'member-ended' })
  fixture.join('a', { uid: 'uid-2' })
  expect(fixture.join('a')).toMatchObject({ code: 'member-ended' })
  expect(fixture.state.memberByName('a')).toMatchObject({ number: 3, uid: 'uid-2' })
})

test('a uid that another peer has is refused', () => {
  const fixture = new StateFixture('a')
  expect(fixture.join('b', { uid: 'uid-a' })).toMatchObject({ code: 'member-ended' })
})

test('rejects a name held by another peer until that member ends', () => {
  const fixture = new StateFixture('a', 'b')
  expect(fixture.join('a', { peer: 'other', uid: 'other' })).toMatchObject({ code: 'name-taken' })
  fixture.remove(1)
  expect(fixture.join('a', { peer: 'other', uid: 'other' })).toMatchObject({ type: 'joined', number: 3 })
})

test('a revoked peer is removed and rejected until the revocation is lifted', () => {
  const fixture = new StateFixture('a', 'b')
  fixture.do({ type: 'revoke', peer: 'peer-a', decision })
  expect(fixture.state.member(1)).toBeUndefined()
  expect(fixture.state.ended()[0]).toMatchObject({ end: 'revoked', decision })
  expect(fixture.join('a', { uid: 'uid-2' })).toMatchObject({ code: 'member-revoked' })
  fixture.do({ type: 'pardon', peer: 'peer-a' })
  expect(fixture.join('a', { uid: 'uid-2' })).toMatchObject({ type: 'joined' })
})

test('limits the number of revoked peers', () => {
  const fixture = new StateFixture()
  for (let count = 0; count < revokedPeersMax; count++)
    fixture.do({ type: 'revoke', peer: `peer-${count}`, decision })
  expect(fixture.do({ type: 'revoke', peer: 'one-more', decision })).toMatchObject({
    code: 'revocations-full',
  })
  expect(fixture.do({ type: 'revoke', peer: 'peer-1', decision })).toMatchObject({ type: 'done' })
})

test('a full cluster rejects new members but allows restarts', () => {
  const fixture = new StateFixture()
  for (let count = 0; count < membersMax; count++) fixture.join(`n${count}`)
  expect(fixture.join('one-more')).toMatchObject({ code: 'cluster-full' })
  expect(fixture.join('n7', { uid: 'uid-again' })).toMatchObject({ type: 'joined', number: membersMax + 1 })
})

test('rejects commands for unknown members', () => {
  const fixture = new StateFixture('a')
  const commands = ['up', 'drain', 'update'] as const
  for (const type of commands)
    expect(fixture.do({ type, number: 9 })).toMatchObject({ code: 'member-unknown' })
  expect(fixture.remove(9)).toMatchObject({ code: 'member-unknown' })
  expect(fixture.do({ type: 'leave', number: 9, atMs: 1 })).toMatchObject({ code: 'member-unknown' })
  expect(fixture.claim(9, 'r')).toMatchObject({ code: 'member-unknown' })
  expect(fixture.do({ type: 'settle', member: 0, homes: [] })).toMatchObject({ code: 'member-unknown' })
  expect(fixture.do({ type: 'shed', member: 0, shards: [] })).toMatchObject({ code: 'member-unknown' })
  expect(fixture.do({ type: 'lease', member: 9, name: 'l' })).toMatchObject({ code: 'member-unknown' })
})

test('every member update except load creates a new view', () => {
  const fixture = new StateFixture('a')
  const { view } = fixture.state
  fixture.do({ type: 'update', number: 1, load: 0.5 })
  expect(fixture.state.view).toBe(view)
  fixture.do({ type: 'update', number: 1, labels: ['z', 'a', 'z'] })
  expect(fixture.state.view).toBe(view + 1)
  expect(fixture.state.member(1)).toMatchObject({ load: 0.5, labels: ['a', 'z'] })
})

test('keeps recently ended members with their decisions', () => {
  const fixture = new StateFixture('a')
  for (let count = 0; count < decisionsMax + 5; count++) {
    const joined = fixture.join(`n${count}`)
    if (joined.type === 'joined') fixture.remove(joined.number)
  }
  expect(fixture.state.ended().length).toBe(decisionsMax)
  expect(fixture.state.ended().at(-1)).toMatchObject({
    name: `n${decisionsMax + 4}`,
    end: 'removed',
    decision,
  })
})
