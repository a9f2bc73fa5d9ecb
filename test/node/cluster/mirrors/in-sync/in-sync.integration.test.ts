// Durable entities through outages, scaling and lost journals: they respond with all their writes, or not at all.
import { expect, test } from 'vitest'
import { account } from '../account.ts'
import { asker } from '../asker.ts'
import { clusterShrink } from '../../../../../node/commands/built-in/cluster/cluster-shrink.ts'
import { ClusterDesks } from '../../../console/fixtures/cluster-console.ts'
import { shardKey } from '../../../../../runtime/cluster/state/replicas/replica-set.ts'
import { teller } from '../teller.ts'
import { TestCluster } from '../../../../../scenarios/testing/test-cluster.ts'

const load = ['../account.ts', '../teller.ts'].map((file) => new URL(file, import.meta.url).pathname)
const askerFile = new URL('../asker.ts', import.meta.url).pathname
const names = ['a', 'b', 'c']
const keys = Array.from({ length: 12 }, (_, index) => `k${index}`)
const all = (balance) => keys.map(() => balance)

/** Deposits 1 with every entity. Returns the balances or faults. */
function deposit(cluster, via = 'a') {
  const asks = keys.map((key) =>
    cluster.node(via).node.entity(account, key).ask('deposit', 1, { timeoutMs: 20_000 }),
  )
  return cluster.through(Promise.all(asks.map((ask) => ask.catch((fault) => fault))))
}

async function open(members = names, options = {}, clusterOptions = {}) {
  const cluster = new TestCluster(clusterOptions)
  await cluster.startAll(members, { load, ...options })
  await cluster.advance(3_000)
  expect(await deposit(cluster)).toEqual(all(1))
  await cluster.advance(100)
  return cluster
}

async function restart(cluster, members, options = {}) {
  await cluster.through(Promise.all(members.map((name) => cluster.begin(name, { load, ...options }))))
  await cluster.advance(15_000)
}

/** The faults of reading every entity. */
async function readFaults(cluster) {
  const asks = keys.map((key) => cluster.node('a').node.entity(account, key).ask('balance'))
  const results = await cluster.through(Promise.allSettled(asks))
  expect(results.filter(({ value }) => value === 0)).toEqual([])
  return results.flatMap(({ reason }) => reason ?? [])
}

test.each([
  ['kill', names],
  ['stop', names],
  ['kill', ['a', 'b']],
])('keeps all writes after a %s of all nodes and a restart of %s', async (how, returning) => {
  await using cluster = await open()
  await cluster.through(Promise.all(names.map(async (name) => cluster[how](name))))
  await restart(cluster, returning)
  expect(await deposit(cluster)).toEqual(all(2))
})

const heldByC = /held by c \(\w+\)$/

test('keeps all writes when growing from one node and shrinking to another', async () => {
  await using cluster = await open(['a'])
  await restart(cluster, ['b', 'c'])
  expect(await deposit(cluster)).toEqual(all(2))
  const context = { node: cluster.node('b').node, signal: new AbortController().signal }
  const { waitingFor } = await cluster.through(clusterShrink.run({ nodes: 'a,c' }, context))
  expect(waitingFor).toBeNull()
  for (const name of 'ac') await cluster.through(cluster.stop(name))
  expect(await deposit(cluster, 'b')).toEqual(all(3))
})

test('entities without a live replica name their holder and wait for it', async () => {
  await using cluster = await open(names, { mirrors: 0 })
  cluster.kill('c')
  await cluster.advance(10_000)
  const [fault] = await readFaults(cluster)
  expect(fault.message).toContain('held by c (down)')
  expect(fault.cause).toMatchObject({ code: 'records-unavailable', message: expect.stringMatching(heldByC) })
  await restart(cluster, ['c'])
  expect(await deposit(cluster)).toEqual(all(2))
})

test('an ask from a worker thread also names the holder', async () => {
  await using cluster = await open(names, { mirrors: 0, threads: 1, load: [...load, askerFile] })
  const ref = await cluster.through(
    cluster.node('a').node.spawn(asker, { name: 'asker', place: { thread: 1 } }),
  )
  cluster.kill('c')
  await cluster.advance(10_000)
  const refs = keys.map((key) => cluster.node('a').node.entity(account, key))
  const messages = await cluster.through(ref.ask('faults', refs, { timeoutMs: 20_000 }))
  expect(messages.length).toBeGreaterThan(0)
  for (const message of messages) expect(message).toContain('held by c (down)')
})

test.each([0, 1])('a wiped journal does not count as a replica, with %s mirrors', async (mirrors) => {
  await using cluster = await open(names, { mirrors })
  for (const name of names) cluster.kill(name)
  cluster.remainsOf('c').loseJournal()
  await restart(cluster, names, { mirrors })
  const faults = await readFaults(cluster)
  expect(faults.length > 0).toBe(mirrors === 0)
  for (const { message } of faults)
    expect(message).toContain('held by c (journal now empty, damaged or outdated)')
})

test.each([0, 1])('a corrupt journal does not count as a replica, with %s mirrors', async (mirrors) => {
  await using cluster = await open(names, { mirrors }, { journal: 'disk' })
  const later = Array.from({ length: 24 }, (_, index) =>
    cluster.node('a').node.entity(account, `later-${index}`),
  )
  for (const entity of later) await cluster.through(entity.ask('deposit', 1))
  cluster.kill('c')
  // The damaged record is an actor's only one, so the journal cannot tell which actor lost it.
  const disk = cluster.diskOf('c')!
  const log = disk.files().find((path) => /^\/journal\/.*\d{16}\.log$/.test(path))!
  disk.flip(log, 8 * Buffer.from(disk.contents(log)).indexOf('account/later-'))
  await restart(cluster, ['c'], { mirrors })
  const faults = await readFaults(cluster)
  expect(faults.length > 0).toBe(mirrors === 0)
  for (const { message } of faults) expect(message).toContain('held by c (journal now empty, damaged')
  if (mirrors === 0) return
  const asks = keys.map((key) => cluster.node('a').node.entity(account, `new-${key}`).ask('deposit', 1))
  expect(await cluster.through(Promise.all(asks))).toEqual(all(1))
  // The peers have replaced the lost records, so the file can be rewritten.
  const { own } = cluster.node('c').node.runtime.host.durability!.journal as any
  expect(await cluster.through(own.scrubbing.repair())).toEqual({ repaired: [log.slice(-20)], actors: [] })
  expect(await cluster.through(own.verify({}))).toMatchObject({ damaged: 0 })
  expect(await cluster.through(Promise.all(later.map((one) => one.ask('balance'))))).toEqual(
    later.map(() => 1),
  )
})

test('accept-loss lists the waiting entities of which a live node has an older copy', async () => {
  const cluster = await open(['a'], { mirrors: 0 })
  await using desks = new ClusterDesks(cluster)
  await restart(cluster, ['b', 'c'], { mirrors: 0 })
  cluster.kill('c')
  await cluster.advance(10_000)
  const waiting = (await readFaults(cluster)).map(({ message }) => /account\/k\d+/.exec(message)[0])
  expect(waiting).not.toEqual([])
  expect((await desks.desk('b').run('accept-loss c')).match(/account\/k\d+/g)).toEqual(waiting.toSorted())
})

test('accept-loss resumes the entities, and the old records are set aside if their node returns', async () => {
  const cluster = await open(names, { mirrors: 0 })
  await using desks = new ClusterDesks(cluster)
  const desk = desks.desk('a')
  cluster.kill('c')
  await cluster.advance(10_000)
  expect(await desk.run('accept-loss b --confirm')).toContain(
    'Nothing is waiting for b.\nRecords are waiting for c.',
  )
  expect(await desk.run('accept-loss c')).toContain('Add --confirm')
  const waiting = (await readFaults(cluster)).length
  expect(await desk.run('accept-loss c --confirm')).toContain('Gave up the records on c')
  const balances = await deposit(cluster)
  expect(balances.filter((balance) => balance === 1)).toHaveLength(waiting)
  await restart(cluster, ['c'])
  for (const { cluster: own } of cluster.running.slice(0, 2)) await cluster.through(own.drain(own.member))
  await cluster.advance(5_000)
  expect(await deposit(cluster)).toEqual(balances.map((balance) => balance + 1))
  const disk = cluster.diskOf('c')
  const saved = disk.files().filter((path) => path.startsWith('/diverged/'))
  expect(saved).toHaveLength(waiting)
  expect(new TextDecoder().decode(disk.contents(saved[0]))).toContain('"seq":1')
})

test('a stopped root is not respawned while its records are unavailable', async () => {
  await using cluster = await open(names, { mirrors: 0 })
  const spawn = (name) => cluster.through(cluster.node(name).node.spawn(account, 'bank/ada', 'Ada'))
  const ada = await spawn('c')
  await cluster.through(ada.ask('deposit', 5))
  ada.stop()
  await cluster.advance(100)
  cluster.kill('c')
  await cluster.advance(10_000)
  await expect(spawn('a')).rejects.toMatchObject({ code: 'records-unavailable', details: { holders: ['c'] } })
  await restart(cluster, ['c'])
  expect(await cluster.through((await spawn('a')).ask('balance'))).toBe(5)
})

test('a stop that cannot hand off its shards warns and remains their holder', async () => {
  await using cluster = await open(names, { mirrors: 0 })
  const warnings = []
  cluster
    .node('c')
    .node.runtime.host.events.follow(({ kind, detail }) => kind === 'log' && warnings.push(detail.message))
  const journals = ['a', 'b'].map((name) => cluster.node(name).node.runtime.host.durability.journal.own)
  for (const journal of journals) journal.hold()
  await cluster.through(cluster.stop('c'))
  for (const journal of journals) journal.letGo()
  expect(warnings.join()).toContain('Stopping with the last live replica')
  expect((await readFaults(cluster))[0].cause.message).toMatch(heldByC)
  await restart(cluster, ['c'])
  expect(await deposit(cluster)).toEqual(all(2))
})

test('a replica serves a lost shard before any other node has a copy', async () => {
  await using cluster = await open(['a', 'b', 'c', 'd'])
  const { cluster: own } = cluster.node('a')
  const before = own.facts.shards().map(({ shard }) => own.facts.replicas(shardKey(shard)).inSync)
  const owners = []
  own.councilClient.directory.watch(
    (change) =>
      change.type === 'shard-changed' && (owners[change.shard] ??= own.facts.member(change.to).name),
    () => undefined,
  )
  cluster.kill('d')
  await cluster.until(() => owners.length > 0)
  expect(owners.filter((owner, shard) => before[shard].length > 0 && !before[shard].includes(owner))).toEqual(
    [],
  )
  expect(await deposit(cluster)).toEqual(all(2))
})

test('durable children of volatile roots and entities survive the loss of their node', async () => {
  await using cluster = await open()
  const { node } = cluster.node('a')
  const root = await cluster.through(node.spawn(teller, { name: 'front', place: { node: 'c' } }))
  const refs = [root, ...keys.map((key) => node.entity(teller, key))]
  const depositAll = () => cluster.through(Promise.all(refs.map((ref) => ref.ask('deposit', 1))))
  await depositAll()
  cluster.kill('c')
  await cluster.advance(10_000)
  expect(await depositAll()).toEqual(refs.map(() => 2))
})
