// Named leases, settings and shards in the cluster state.
import { expect, test } from 'vitest'
import { leasesMax, settingsMax } from '../../../../runtime/cluster/commands/coordination-handlers.ts'
import { supportedClusterVersion } from '../../../../runtime/cluster/state/cluster-version.ts'
import { StateChecker } from './state-checker.ts'
import { joinOf, StateFixture } from './state-fixture.ts'

test('a lease has one holder until it is released or the holder ends', () => {
  const fixture = new StateFixture('a', 'b')
  const first = fixture.do({ type: 'lease', name: 'l', member: 1 })
  expect(fixture.do({ type: 'lease', name: 'l', member: 1 })).toEqual(first)
  expect(fixture.do({ type: 'lease', name: 'l', member: 2 })).toMatchObject({ code: 'lease-taken' })
  expect(fixture.do({ type: 'unlease', name: 'l', member: 2, epoch: 1 })).toMatchObject({ count: 0 })
  expect(fixture.do({ type: 'unlease', name: 'l', member: 1, epoch: 9 })).toMatchObject({ count: 0 })
  expect(fixture.do({ type: 'unlease', name: 'l', member: 1, epoch: 1 })).toMatchObject({ count: 1 })
  expect(fixture.do({ type: 'lease', name: 'l', member: 2 })).toEqual({ type: 'leased', epoch: 2 })
  fixture.remove(2)
  expect(fixture.state.lease('l')).toBeUndefined()
})

test('leases and settings have a limit', () => {
  const fixture = new StateFixture('a')
  for (let count = 0; count < leasesMax; count++) fixture.do({ type: 'lease', name: `l${count}`, member: 1 })
  expect(fixture.do({ type: 'lease', name: 'more', member: 1 })).toMatchObject({ code: 'leases-full' })
  for (let count = 0; count < settingsMax; count++) fixture.do({ type: 'set', key: `k${count}`, value: '' })
  expect(fixture.do({ type: 'set', key: 'more', value: '' })).toMatchObject({ code: 'settings-full' })
  expect(fixture.do({ type: 'set', key: 'k1', value: 'new' })).toMatchObject({ type: 'done' })
})

test('emits a setting only when it changes, and deletes it without a value', () => {
  const fixture = new StateFixture('a')
  fixture.do({ type: 'set', key: 'k', value: 'v' })
  expect(fixture.changes).toEqual([{ type: 'setting-changed', key: 'k', value: 'v' }])
  fixture.do({ type: 'set', key: 'k', value: 'v' })
  expect(fixture.changes).toEqual([])
  fixture.do({ type: 'set', key: 'k' })
  expect(fixture.state.setting('k')).toBeUndefined()
})

test('a reassigned shard waits for its handoff', () => {
  const fixture = new StateFixture('a')
  fixture.join('b')
  fixture.do({ type: 'up', number: 2 })
  const given = fixture.state.shards().filter(({ owner }) => owner === 2)
  expect(given.length).toBe(128)
  expect(given.every(({ from }) => from === 1)).toBe(true)
  const [first, second, ...rest] = given
  fixture.do({ type: 'shed', member: 1, shards: [first!, { ...second!, epoch: 0 }] })
  expect(fixture.changes).toEqual([
    { type: 'shard-changed', shard: first!.shard, from: 0, to: 2, epoch: first!.epoch },
  ])
  fixture.remove(1)
  expect(rest.every(({ shard }) => fixture.state.shards()[shard]!.from === 0)).toBe(true)
})

test('a shard reassigned twice still waits for its actual holder', () => {
  const fixture = new StateFixture('a')
  fixture.join('b')
  fixture.do({ type: 'up', number: 2 })
  fixture.join('c')
  fixture.do({ type: 'drain', number: 2 })
  fixture.do({ type: 'up', number: 3 })
  fixture.do({ type: 'drain', number: 1 })
  const shards = fixture.state.shards()
  expect(shards.every(({ owner, from }) => owner === 3 && from === 1)).toBe(true)
  fixture.do({ type: 'up', number: 1 })
  expect(
    fixture.state
      .shards()
      .filter(({ owner }) => owner === 1)
      .every(({ from }) => from === 0),
  ).toBe(true)
})

test('a draining recipient completes its handoff, and keeps the shards until a member is eligible', () => {
  const { state } = new StateFixture()
  const checker = new StateChecker()
  const apply = (command) => checker.hear(state, state.apply(command))
  const places = () => [...new Set(state.shards().map(({ from, owner }) => `${from}>${owner}`))]
  for (const name of ['a', 'b', 'c']) apply(joinOf(name, { supportedLevel: supportedClusterVersion }))
  apply({ type: 'up', number: 1 })
  apply({ type: 'drain', number: 1 })
  apply({ type: 'up', number: 2 })
  apply({ type: 'drain', number: 2 })
  expect(places()).toEqual(['1>2'])
  apply({ type: 'shed', member: 1, shards: state.shards() })
  expect(places()).toEqual(['0>2'])
  apply({ type: 'up', number: 3 })
  expect(places()).toEqual(['2>3'])
  expect(checker.flaws).toEqual([])
})
