// A node reports the entities that its release cannot read, and only those.
import { defineApp, defineEntity } from 'troupe'
import { expect, test } from 'vitest'
import { LiveHub } from '../../../../node/features/live-views/live-hub.ts'
import { followLog } from '../../../../node/platform/logging/log-record.ts'
import { nodeMetrics } from '../../../../node/server/telemetry/node-metrics.ts'
import { scratch, startHealing } from '../../../actors/healing/support.ts'
import { serveInProcess } from '../../../support/serve.ts'
import { Bank, stores } from '../membership/bank.ts'

const access = { room: { role: 'user', watch: true, presence: true } }
const keys = Array.from({ length: 8 }, (_, index) => `k${index}`)

function release(options) {
  const on = { add: ({ state }) => ++state.count }
  const room = defineEntity('room', { state: () => ({ count: 0 }), view: (state) => state, on, ...options })
  const records = []
  return {
    apps: [defineApp({ name: 'rooms', entities: [room], access })],
    log: { sink: (record) => records.push(record) },
    reports: () => records.filter(({ message }) => message.includes('cannot read stored entities of "room"')),
    add: (node) =>
      Promise.all(
        keys.map((key) =>
          node
            .entity(room, key)
            .ask('add')
            .catch(() => 'failed'),
        ),
      ),
  }
}

const all = (value) => keys.map(() => value)
const unreadableOn = async (node) =>
  (await nodeMetrics(node)).find(({ name }) => name === 'troupe_unreadable_entities').values[0].value

test.each([
  ['an older version', 'ask', { version: 1 }],
  ['an older version', 'watch', { version: 1 }],
  ['an older version', 'join', { version: 1, connections: {}, on: { connected() {} } }],
  ['an upgrade that throws', 'ask', { version: 3, upgrade: (old) => old.missing.count }],
])('a lone node with %s reports it after each %s, and a fix finds the data', async (_, use, options) => {
  await using folder = await scratch()
  const serve = ({ apps, log }) => serveInProcess({ apps, log, data: folder.path })
  const [written, bad, fixed] = [{ version: 2 }, options, { version: 3, upgrade: (old) => old }].map(release)
  await using first = await serve(written)
  await written.add(first.node)
  await first.stop()

  await using second = await serve(bad)
  const client = second.client()
  if (use === 'ask') expect(await bad.add(second.node)).toEqual(all('failed'))
  if (use === 'watch')
    for (const key of keys)
      client
        .entity('room', key)
        .watch()
        .subscribe(() => {})
  if (use === 'join')
    for (const key of keys)
      client
        .entity('room', key)
        .presence()
        .onMessage(() => {})
  await expect.poll(() => unreadableOn(second.node)).toBe(keys.length)
  await expect.poll(bad.reports).toMatchObject([{ level: 'error' }])
  await second.stop()

  await using third = await serve(fixed)
  expect(await fixed.add(third.node)).toEqual(all(2))
  expect([await unreadableOn(third.node), fixed.reports()]).toEqual([0, []])
})

test.each(stores)('%s: older nodes report their entities until a newer node takes them', async (store) => {
  await using cluster = new Bank(store)
  const [older, newer] = [release({ version: 1 }), release({ version: 2 })]
  const names = ['a', 'b', 'c']
  const total = async () => {
    const counts = await cluster.through(Promise.all(cluster.running.map(({ node }) => unreadableOn(node))))
    return counts.reduce((sum, count) => sum + count)
  }
  await cluster.startAll(names, { apps: newer.apps })
  await cluster.advance(3_000)
  expect(await cluster.through(newer.add(cluster.node('a').node))).toEqual(all(1))
  for (const name of names) {
    await cluster.through(cluster.stop(name))
    const { node } = await cluster.start(name, { apps: older.apps })
    followLog(node.runtime, { node: name, level: 'error' }, older.log.sink)
    await cluster.advance(5_000)
    if (name === 'a') {
      expect(await cluster.through(older.add(node))).toEqual(all(2))
      const entity = { definition: node.definitions.get('room'), key: 'k0', path: 'room/k0' }
      await expect(cluster.through(new LiveHub(node).read(entity))).rejects.toMatchObject({
        code: 'definition-differs',
      })
    }
    expect([await total(), older.reports()]).toEqual([0, []])
  }
  expect(await cluster.through(older.add(cluster.node('a').node))).toEqual(all('failed'))
  expect(await total()).toBe(keys.length)
  expect(older.reports()).not.toEqual([])

  const { node } = await cluster.start('d', { apps: newer.apps })
  await cluster.advance(10_000)
  expect([await cluster.through(newer.add(node)), await total()]).toEqual([all(3), 0])
})

test('healing opens an incident', async () => {
  await using folder = await scratch()
  for (const version of [2, 1]) {
    await using loop = await startHealing({}, undefined, folder.path)
    const { apps, add } = release({ version })
    await loop.node.apps.add(apps[0])
    await add(loop.node)
    if (version === 1)
      await expect
        .poll(async () => JSON.stringify(await loop.call('healing incidents')))
        .toContain('cannot read its stored data')
  }
})
