// Erasure in an embedded cluster, judged by all records in each node's log.
import { expect, test } from 'vitest'
import { TestCluster } from '../../../../scenarios/testing/test-cluster.ts'
import { fill, profile } from './profile.ts'
import { drain } from '../../../contracts/journal-writer.ts'

const load = [new URL('profile.ts', import.meta.url).pathname]
const names = ['a', 'b', 'c']
const secret = 'Zq7Xv9Kw3Jp5'

async function open() {
  const cluster = new TestCluster()
  await cluster.startAll(names, { load })
  await cluster.advance(3_000)
  return cluster
}

async function holders(cluster: TestCluster) {
  const found = []
  for (const name of names) {
    const { journal } = cluster.node(name).node.runtime.host.durability!
    const { records } = await cluster.through(drain(journal, { countMax: 1_000 }))
    if (records.some(({ body }) => Buffer.from(body).includes(secret))) found.push(name)
  }
  return found
}

test.each(names)('%s erases its copy when it returns, and later writes are kept', async (away) => {
  await using cluster = await open()
  const { node } = cluster.node(names.find((name) => name !== away)!)
  const ada = node.entity(profile, 'ada')
  await cluster.through(fill(ada, secret))
  expect(await holders(cluster)).toHaveLength(2)
  cluster.kill(away)
  await cluster.advance(15_000)
  expect(await cluster.through(node.admin.erase(ada))).toMatchObject({
    isComplete: false,
    pending: [],
    absent: [away],
  })
  expect(await cluster.through(node.admin.erase(ada, { status: true, retired: [away] }))).toMatchObject({
    isComplete: true,
  })
  await cluster.through(fill(ada, 'new', 1))
  await cluster.through(cluster.begin(away, { load }))
  await cluster.advance(15_000)
  expect(await holders(cluster)).toEqual([])
  expect(await cluster.through(node.admin.erase(ada, { status: true }))).toMatchObject({ isComplete: true })
  for (const name of names) {
    cluster.kill(name)
    await cluster.advance(15_000)
    const reader = cluster.node(names.find((other) => other !== name)!).node
    expect(await cluster.through(reader.entity(profile, 'ada').ask('notes'))).toEqual(['new'])
    await cluster.through(cluster.begin(name, { load }))
    await cluster.advance(15_000)
  }
})

test.each(['running', 'stopped'])('erases a %s root from every node that it has visited', async (state) => {
  await using cluster = await open()
  const { node } = cluster.node('a')
  const ada = await cluster.through(node.spawn(profile, 'ada'))
  for (const name of ['b', 'c']) {
    await cluster.through(fill(ada, `${secret}${name}`, 20))
    await cluster.through(node.move(ada, { node: name }))
  }
  if (state === 'stopped') await cluster.through(node.admin.stop(ada))
  await cluster.advance(1_000)
  expect(await holders(cluster)).toEqual(names)
  expect(await cluster.through(node.admin.erase(ada))).toMatchObject({ isComplete: true })
  expect(await holders(cluster)).toEqual([])
  const next = await cluster.through(node.spawn(profile, 'ada'))
  await cluster.through(fill(next, 'new', 1))
  expect(await cluster.through(next.ask('notes'))).toEqual(['new'])
})

test('every node forgets the stuck and hung work and the events of an erased actor, and only those', async () => {
  await using cluster = await open()
  const nodes = names.map((name) => cluster.node(name).node)
  const ada = nodes[0].entity(profile, 'ada')
  await cluster.through(fill(ada, secret))
  const paths = [ada.path, `${ada.path}/child`, `${ada.path}m`]
  const fault = { code: 'workflow-broken', message: secret }
  for (const { entityManager, runtime } of nodes)
    for (const path of paths) {
      entityManager.stuck.isElsewhere = () => false
      const item = { kind: 'run', key: '', number: 0, name: 'step', fault } as const
      entityManager.stuck.report(path, { items: [item], wakeMs: Infinity })
      entityManager.hung.report([{ id: path, kind: 'step', path, name: 'step', sinceMs: 0 }], [])
      runtime.host.events.log('warn', { path }, secret)
    }
  await cluster.through(nodes[0].admin.erase(ada))
  for (const { entityManager, runtime } of nodes) {
    const logged = runtime.host.events.recent().map(({ subject }) => subject.path)
    expect(Array.from(entityManager.stuck.entries(), ([path]) => path)).toEqual([paths[2]])
    expect(entityManager.hung.list().map(({ path }) => path)).toEqual([paths[2]])
    expect(new Set(logged.filter((path) => paths.includes(path)))).toEqual(new Set([paths[2]]))
  }
})
