// Tests routing and validation of cluster spawns.
import { expect, test } from 'vitest'
import { defineActor } from 'troupe'
import { RefTable } from '../../../../runtime/messaging/ref-table.ts'
import { spawnInCluster } from '../../../../node/cluster/roots/cluster-spawn.ts'
import { StateFixture } from '../../../runtime/cluster/state/state-fixture.ts'
import type { ActorDefinition } from '../../../../runtime/definitions/definition.ts'
import type { ClusterSpawnRequest, ClusterSpawnDeps } from '../../../../node/cluster/roots/cluster-spawn.ts'

const counter = defineActor('counter', { state: () => 0, on: { get: () => 0 } }) as unknown as ActorDefinition

/** This node is a, of a, b and c. */
class Bench {
  readonly town = new StateFixture('a', 'b', 'c')
  isDraining = false
  readonly here: Record<string, unknown>[] = []
  readonly there: unknown[] = []

  async spawn(place: unknown, more: Partial<ClusterSpawnRequest> = {}): Promise<void> {
    // Omitted members are unused.
    const parts = {
      coordinator: {
        spawn: (order: Record<string, unknown>) => Promise.resolve(this.here.push(order)),
        rootHost: {
          endpoint: { runtime: { host: { registry: new Map(), refs: new RefTable(), cellAt() {} } } },
        },
      },
      facts: () => this.town.state,
      member: () => 1,
      isDraining: () => this.isDraining,
      catchUp: (run: () => void) => run(),
      ownerOf: (path: string) => this.town.state.under(path)?.member,
      spawnAt: (member: number, wish: { readonly onLoss: unknown }) => {
        this.there.push([member, wish.onLoss])
        return Promise.resolve('bank')
      },
    }
    const request = {
      definition: counter,
      place,
      onNodeLoss: undefined,
      options: { name: 'bank' },
      args: [],
      ...more,
    }
    await spawnInCluster(parts as unknown as ClusterSpawnDeps, request)
  }
}

test('spawns locally in the requested thread without a node placement', async () => {
  const bench = new Bench()
  await bench.spawn(undefined)
  await bench.spawn({ node: 'a' })
  expect([bench.here.map(({ wish }) => wish), bench.there]).toEqual([['auto', 'auto'], []])
})

test('forwards a spawn placed by node name or near an actor', async () => {
  const bench = new Bench()
  await bench.spawn({ node: 'c' })
  bench.town.claim(2, 'friend')
  await bench.spawn({ near: { path: 'friend/child' } })
  expect([bench.here, bench.there]).toEqual([
    [],
    [
      [3, 'rehome'],
      [2, 'rehome'],
    ],
  ])
})

test.each([
  ['what is restarted goes elsewhere', undefined, {}, 'rehome'],
  ['what is never restarted ends', undefined, { restart: 'temporary' }, 'stop'],
  ['what was asked for counts', 'wait', { restart: 'temporary' }, 'wait'],
] as const)('when its node is lost, %s', async (_, onNodeLoss, options, onLoss) => {
  const bench = new Bench()
  await bench.spawn(undefined, { onNodeLoss, options: { name: 'bank', ...options } })
  expect(bench.here[0]?.['onLoss']).toBe(onLoss)
})

test('rejects an invalid node-loss policy, node or name', async () => {
  const bench = new Bench()
  await expect(bench.spawn(undefined, { onNodeLoss: 'burn' as never })).rejects.toMatchObject({
    code: 'place-invalid',
  })
  await expect(bench.spawn({ node: 'x' })).rejects.toMatchObject({ code: 'node-unknown' })
  await expect(bench.spawn(undefined, { options: { name: 'a//b' } })).rejects.toMatchObject({
    code: 'name-invalid',
  })
  expect([bench.here, bench.there]).toEqual([[], []])
})

test('allows only the stop policy for a restricted root on an untrusted node', async () => {
  const bench = new Bench()
  bench.town.join('laptop', { kind: 'local' })
  bench.town.do({ type: 'up', number: 4 })
  const place = { node: 'laptop' }
  await bench.spawn(place)
  await expect(bench.spawn(place, { onNodeLoss: 'wait' })).rejects.toMatchObject({ code: 'place-invalid' })
  const walker = defineActor('counter', { state: () => 0, moves: 'anywhere', on: { get: () => 0 } })
  await bench.spawn(place, { definition: walker as unknown as ActorDefinition })
  expect(bench.there).toEqual([
    [4, 'stop'],
    [4, 'rehome'],
  ])
})

test('a draining node rejects local spawns but forwards remote ones', async () => {
  const bench = new Bench()
  bench.isDraining = true
  await expect(bench.spawn(undefined)).rejects.toMatchObject({ code: 'node-draining' })
  await bench.spawn({ node: 'b' })
  expect([bench.here, bench.there]).toEqual([[], [[2, 'rehome']]])
})

test.each([
  [undefined, 'follow'],
  ['mirrored', 'follow'],
  ['local', 'wait'],
] as const)('a durable root of durability %s will %s when its node is lost', async (durability, onLoss) => {
  const spec = { state: () => 0, durable: 'state', on: { get: () => 0 } } as const
  const kept = defineActor('kept', { ...spec, ...(durability && { durability }) })
  const definition = kept as unknown as ActorDefinition
  const bench = new Bench()
  for (const onNodeLoss of [undefined, 'rehome'] as const)
    await bench.spawn(undefined, { definition, onNodeLoss })
  expect(bench.here.map((order) => order['onLoss'])).toEqual([onLoss, onLoss])
})
