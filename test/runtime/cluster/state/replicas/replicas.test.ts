// Replica sets in the cluster state: updates, journal registration, snapshots and migration from version 1.
import { expect, test } from 'vitest'
import { missingHolders, shardKey } from '../../../../../runtime/cluster/state/replicas/replica-set.ts'
import { restoreState, snapshotState } from '../../../../../runtime/cluster/state/state-snapshot.ts'
import { StateFixture } from '../state-fixture.ts'

function start(fixture, name, journal = {}) {
  const { number } = fixture.join(name, { supportedLevel: 2, uid: `uid-${fixture.state.lastMember}` })
  if (fixture.state.formatLevel > 1) register(fixture, number, journal)
  fixture.do({ type: 'up', number })
  return number
}

function register(fixture, member, journal = {}) {
  fixture.do({ type: 'journal', member, position: 10, condition: 'intact', importedTypes: [], ...journal })
}

function update(fixture, member, change) {
  const current = {
    key: 'ada',
    epoch: fixture.epochOf('ada'),
    version: fixture.state.replicas('ada').version,
  }
  return fixture.do({ type: 'replicas', member, updates: [{ ...current, add: [], remove: [], ...change }] })
}

/** The root `ada` is on a, and b is in sync. */
function replicated() {
  const fixture = new StateFixture()
  for (const name of ['a', 'b', 'c']) start(fixture, name)
  fixture.claim(1, 'ada', { onLoss: 'follow' })
  update(fixture, 1, { add: [2] })
  return fixture
}

test.each([
  [2, {}],
  [1, { epoch: 0 }],
  [1, { version: 0 }],
])('ignores an update by member %s with %o', (member, stale) => {
  expect(update(replicated(), member, { add: [3], ...stale })).toEqual({ type: 'counted', count: 0 })
})

test('does not add a node that restarted after it caught up', () => {
  const fixture = replicated()
  start(fixture, 'c')
  update(fixture, 1, { add: [3] })
  expect(fixture.state.replicas('ada').inSync).toEqual(['a', 'b'])
})

test.each([
  [{}, 'b'],
  [{ position: 9 }, 'nobody'],
  [{ condition: 'suspect' }, 'nobody'],
])('after both replicas were down, one that returns with %o gives the root to %s', (journal, owner) => {
  const fixture = replicated()
  for (const member of [2, 1]) fixture.remove(member)
  start(fixture, 'b', journal)
  expect(fixture.at('ada')).toBe(owner)
})

test('backups that are as long as last reported still wait until their loss is accepted', () => {
  const fixture = replicated()
  for (const member of [2, 1]) fixture.remove(member)
  for (const name of ['a', 'b']) start(fixture, name, { condition: 'backup' })
  expect(missingHolders(fixture.state, fixture.state.replicas('ada'))).toEqual(['a', 'b'])
  expect(fixture.at('ada')).toBe('nobody')
  fixture.do({ type: 'accept-loss', node: 'a' })
  expect(fixture.state.replicas('ada').unverified.toSorted()).toEqual(['a', 'b', 'c'])
})

test('a backup waits for the other replica, which then takes precedence', () => {
  const fixture = replicated()
  for (const member of [2, 1]) fixture.remove(member)
  start(fixture, 'a', { condition: 'backup' })
  expect(fixture.at('ada')).toBe('nobody')
  start(fixture, 'b')
  expect(fixture.at('ada')).toBe('b')
})

test('a recent backup is merged with an unverified copy', () => {
  const fixture = replicated()
  for (const member of [2, 1]) fixture.remove(member)
  start(fixture, 'b', { condition: 'restored' })
  start(fixture, 'a', { condition: 'backup' })
  expect(fixture.state.replicas('ada')).toMatchObject({ inSync: [], unverified: ['b', 'a'], lost: [] })
})

test('restored journals are merged without accepting a loss', () => {
  const fixture = replicated()
  for (const name of ['a', 'b']) start(fixture, name, { position: 5, condition: 'restored' })
  expect(fixture.state.replicas('ada')).toMatchObject({ inSync: [], unverified: ['a', 'b'], lost: [] })
  expect(fixture.at('ada')).not.toBe('nobody')
})

test("a root under a stopped root's name waits for the journal that has its records", () => {
  const fixture = replicated()
  fixture.do({ type: 'release', member: 1, homes: [{ top: 'ada', epoch: fixture.epochOf('ada') }] })
  fixture.claim(1, 'ada', { onLoss: 'rehome' })
  for (const member of [2, 1]) fixture.remove(member)
  expect(fixture.at('ada')).toBe('nobody')
  start(fixture, 'b')
  expect(fixture.at('ada')).toBe('b')
})

test('a snapshot keeps journals and the sets of stopped roots', () => {
  const fixture = replicated()
  fixture.do({ type: 'release', member: 1, homes: [{ top: 'ada', epoch: fixture.epochOf('ada') }] })
  const bytes = snapshotState(fixture.state)
  const restored = restoreState(bytes)
  expect([bytes[0], restored.replicas('ada').inSync, restored.journalOf('b').position]).toEqual([
    4,
    ['a', 'b'],
    10,
  ])
  expect(snapshotState(restored)).toEqual(bytes)
})

test('after an upgrade from snapshot 3, shards wait for every node that may have their records', () => {
  const fixture = new StateFixture('a', 'b', 'c')
  fixture.do({ type: 'set', key: 'entity.counter', value: 'yes' })
  fixture.claim(3, 'ada', { onLoss: 'follow' })
  fixture.remove(3)
  const bytes = snapshotState(fixture.state)
  expect(bytes[0]).toBe(3)
  fixture.state = restoreState(bytes)
  const a = start(fixture, 'a')
  start(fixture, 'b')
  register(fixture, a)
  const missing = () => missingHolders(fixture.state, fixture.state.replicas(shardKey(0)))
  expect([missing(), fixture.at('ada')]).toEqual([['c'], 'nobody'])
  start(fixture, 'c')
  expect([missing(), fixture.at('ada')]).toEqual([[], 'c'])
})
