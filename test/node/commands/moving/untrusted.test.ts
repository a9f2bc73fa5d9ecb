// What the console of an untrusted node reaches, and what its roots may ask of a trusted node.
import { expect, test } from 'vitest'
import { closedSetting } from '../../../../node/cluster/authorization/message-filters.ts'
import { openCluster } from './cluster.ts'
import { rover, vault } from './rover.ts'

const outcomeOf = (asked) => asked.then((reply) => reply).catch(({ code }) => code)

test.each(['local', 'proxy'])('ask and tell on a %s node reach what a ref there reaches', async (kind) => {
  await using opened = await openCluster({ a: 'trusted', laptop: kind })
  const { cluster, nodes, call } = opened
  nodes.a.cluster.messageFilters.set('test', ({ path }) => path !== 'fenced')
  await cluster.through(nodes.a.cluster.settings.set(closedSetting.key, closedSetting.value))
  const outcomes = {}
  for (const [name, definition] of Object.entries({ open: rover, fenced: rover, closed: vault })) {
    const own = await cluster.through(nodes.a.spawn(definition, name))
    const ref = nodes.laptop.lookup(name)
    const byRef = await cluster.through(outcomeOf(ref.ask('steps')))
    const asked = call('ask', { actor: name, message: 'steps' }, 'laptop')
    expect(await outcomeOf(asked.then(({ reply }) => reply))).toEqual(byRef)
    ref.tell('step', 'by ref')
    await call('tell', { actor: name, message: 'step', payload: 'by console' }, 'laptop')
    await cluster.advance(100)
    outcomes[name] = await cluster.through(own.ask('steps'))
    await expect(call('state', { actor: name }, 'laptop')).rejects.toMatchObject({ code: 'call-forbidden' })
  }
  expect(outcomes).toEqual({ open: ['by ref', 'by console'], fenced: [], closed: [] })
  expect(await call('ask', { actor: 'a', message: 'status' }, 'laptop')).toMatchObject({
    reply: { name: 'a' },
  })
})

const dedicatedThreads = ({ coordinator }) =>
  coordinator.workerPool.members.filter(({ kind }) => kind === 'dedicated').length

test.each([
  ['laptop', 'move', 0],
  ['laptop', 'failover', 0],
  ['a', 'move', 1],
  ['a', 'failover', 1],
])(
  'a dedicated root that %s spawned has, after a %s from the laptop, %i threads of its own',
  async (spawner, way, threads) => {
    await using opened = await openCluster({ a: 'trusted', laptop: 'local' })
    const { cluster, nodes, call } = opened
    await cluster.through(nodes[spawner].spawn(rover, { name: 'rover', place: 'dedicated' }))
    await call('move', { actor: 'rover', to: 'laptop' })
    expect(dedicatedThreads(nodes.laptop)).toBe(1)
    await cluster.advance(60_000)
    expect(dedicatedThreads(nodes.a)).toBe(0)
    if (way === 'move') await call('move', { actor: 'rover', to: 'a' })
    else cluster.kill('laptop')
    await cluster.through(nodes.a.lookup('rover').ask('ping', undefined, { retry: true }))
    expect(await call('info', { actor: 'rover' })).toMatchObject({ node: 'a' })
    expect(dedicatedThreads(nodes.a)).toBe(threads)
  },
)

test('a laptop cannot add a place to a root that it returns', async () => {
  await using opened = await openCluster({ a: 'trusted', laptop: 'local' })
  const { cluster, nodes, call } = opened
  await cluster.through(nodes.a.spawn(rover, { name: 'rover', place: { node: 'laptop' } }))
  nodes.laptop.coordinator.directory.homes.get('rover').order.place = 'dedicated'
  await call('move', { actor: 'rover', to: 'a' })
  expect(dedicatedThreads(nodes.a)).toBe(0)
})
