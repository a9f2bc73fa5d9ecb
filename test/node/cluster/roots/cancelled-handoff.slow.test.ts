// However a handoff is cancelled, the entity handles each message of its mailbox once, and in order.
import { expect, test, vi } from 'vitest'
import { variations } from '../../../support/variations.ts'
import { PostgresCouncil } from '../../../../node/stores/postgres/council/postgres-council.ts'
import { shardKey } from '../../../../runtime/cluster/state/replicas/replica-set.ts'
import { pause } from '../../../../runtime/time/pause.ts'
import { Bank } from '../membership/bank.ts'
import { poster, shop } from './print-shop.ts'

const load = [new URL('print-shop.ts', import.meta.url).pathname]

/** Three nodes, and an entity whose shard has a copy on `recipient`. */
async function open(cluster, threads, key = 'k') {
  shop.wait = (ms) => pause(cluster.clock, ms)
  if (cluster.running.length === 0) await cluster.startAll(['a', 'b', 'c'], { load, threads })
  const nodes = cluster.running.map(({ node }) => node)
  await cluster.through(Promise.all(nodes.map((node) => node.entity(poster, key).ask('mark', 'first'))))
  await cluster.advance(3_000)
  const shardOn = (node) => node.cluster.facts.shardOf(`poster/${key}`)
  const owner = nodes.find((node) => node.cluster.member === shardOn(node).owner)
  const { facts, member, councilClient } = owner.cluster
  const { shard, epoch } = shardOn(owner)
  const copies = () => facts.replicas(shardKey(shard))
  const others = nodes.filter((node) => node !== owner)
  const recipient = others.find(({ name }) => copies().inSync.includes(name)) ?? others[0]
  const propose = councilClient.proposals.propose.bind(councilClient.proposals)
  const sent = new Map(nodes.map(({ name }) => [name, []]))
  const replies = []
  return {
    nodes,
    owner,
    recipient,
    /** How often the shard has been reassigned. */
    reassignments: () => shardOn(owner).epoch - epoch,
    keepBusy: (ms) => owner.entity(poster, key).tell('render', ms),
    send(senders, count, method = 'tell') {
      for (const node of senders)
        for (let index = 0; index < count; index++) {
          const mark = `${node.name} ${sent.get(node.name).length}`
          sent.get(node.name).push(mark)
          const reply = node.entity(poster, key)[method]('mark', mark, { timeoutMs: 30_000 })
          if (method === 'ask') replies.push(reply.catch((fault) => fault.code))
        }
    },
    handOff(to = recipient) {
      const shards = [{ shard, epoch: shardOn(owner).epoch }]
      return propose({ type: 'pin', shards, to: to.cluster.member, pin: 'operator' })
    },
    dropCopy() {
      const update = { key: shardKey(shard), epoch: shardOn(owner).epoch, version: copies().version }
      return propose({
        type: 'replicas',
        member,
        updates: [{ ...update, add: [], remove: [recipient.name] }],
      })
    },
    /** Runs once the recipient has the mail. */
    beforeCommit(disturb) {
      const spy = vi.spyOn(councilClient.proposals, 'propose').mockImplementation(async (command) => {
        if (command.type === 'shed' && command.shards.some((one) => one.shard === shard)) {
          spy.mockRestore()
          await disturb()
        }
        return await propose(command)
      })
    },
    async expectAllHandled() {
      expect((await cluster.through(Promise.all(replies))).filter(Boolean)).toEqual([])
      const marks = await cluster.through(cluster.running[0].node.entity(poster, key).ask('marks'))
      for (const [name, own] of sent) expect(marks.filter((mark) => mark.startsWith(`${name} `))).toEqual(own)
      for (const node of nodes) expect(node.runtime.host.deadLetters.list()).toEqual([])
    },
  }
}

test.for([
  { threads: 0, count: 1, isLeaving: false },
  { threads: 2, count: 100, isLeaving: false },
  { threads: 0, count: 1, isLeaving: true },
  { threads: 2, count: 1, isLeaving: true },
])('the recipient falls out of sync after it has got the mail: %o', async ({ threads, count, isLeaving }) => {
  await using cluster = new Bank()
  const entity = await open(cluster, threads)
  entity.keepBusy(100)
  await cluster.advance(5)
  for (const method of ['tell', 'ask']) entity.send(entity.nodes, count, method)
  entity.beforeCommit(async () => {
    await entity.dropCopy()
    entity.send([entity.recipient], count)
  })
  await cluster.through(isLeaving ? cluster.stop(entity.owner.name) : entity.handOff())
  await cluster.advance(5_000)
  expect(entity.reassignments()).toBeGreaterThan(1)
  await entity.expectAllHandled()
})

test.for([
  { store: 'embedded', threads: 0 },
  { store: 'postgres', threads: 2 },
])('the recipient dies after it has got the mail: %o', async ({ store, threads }) => {
  await using cluster = new Bank(store)
  const entity = await open(cluster, threads)
  const survivors = entity.nodes.filter((node) => node !== entity.recipient)
  entity.keepBusy(100)
  await cluster.advance(5)
  entity.send(survivors, 3)
  entity.beforeCommit(async () => {
    cluster.kill(entity.recipient.name)
    while (entity.reassignments() < 2) await pause(cluster.clock, 100)
  })
  await cluster.through(entity.handOff())
  await cluster.until(() => entity.reassignments() > 1)
  entity.send(survivors, 3, 'ask')
  await entity.expectAllHandled()
})

/** Commits so much that a node that is cut off needs a snapshot to catch up. */
async function outgrowLog(cluster, node) {
  const write = () =>
    node.cluster.councilClient.proposals.order({ type: 'set', key: 'filler', value: 'x'.repeat(4_000) })
  for (let batch = 0; batch < 50; batch++)
    await cluster.through(Promise.all(Array.from({ length: 50 }, write)))
  await cluster.advance(500)
}

test.for(
  variations([
    { lagging: 'owner', isCommitted: false, threads: 0, count: 1 },
    { lagging: 'owner', isCommitted: false, threads: 2, count: 100 },
    { lagging: 'recipient', isCommitted: false, threads: 0, count: 1 },
    { lagging: 'owner', isCommitted: true, threads: 0, count: 1 },
    { lagging: 'recipient', isCommitted: true, threads: 2, count: 1 },
  ]),
)('a node learns the outcome from a snapshot: %o', async ({ lagging, isCommitted, threads, count }) => {
  await using cluster = new Bank()
  const entity = await open(cluster, threads)
  const third = entity.nodes.find((node) => node !== entity.owner && node !== entity.recipient)
  const [installed, arrived, resumed] = [
    vi.fn<() => void>(),
    Promise.withResolvers(),
    Promise.withResolvers(),
  ]
  entity[lagging].cluster.councilClient.directory.watch(() => {}, installed)
  entity.keepBusy(100)
  await cluster.advance(5)
  entity.send([third], count)
  entity.beforeCommit(() => (arrived.resolve(), resumed.promise))
  await cluster.through(Promise.all([entity.handOff(), arrived.promise]))

  // The council gets the command, but its answer does not reach the lagging node.
  if (isCommitted) resumed.resolve()
  else void entity.dropCopy().catch(() => undefined)
  await cluster.advance(1)
  const heal = cluster.cutOff([entity[lagging].name], 'reset')
  const { facts, councilClient } = third.cluster
  await outgrowLog(cluster, third)
  const { shard, epoch, owner } = facts.shardOf('poster/k')
  expect(owner).toBe((isCommitted ? entity.recipient : entity.owner).cluster.member)
  // Whatever the outcome was, the snapshot shows the first owner again.
  const to = entity.owner.cluster.member
  await cluster.through(
    councilClient.proposals.propose({ type: 'pin', shards: [{ shard, epoch }], to, pin: 'operator' }),
  )
  await outgrowLog(cluster, third)
  expect(entity[lagging].cluster.facts.shardOf('poster/k').from, 'it has missed the end').toBe(to)
  heal()
  resumed.resolve()
  await cluster.advance(5_000)

  expect(installed).toHaveBeenCalled()
  await entity.expectAllHandled()
})

/** Delays a node's reads of the log on PostgreSQL. Returns what answers them with a snapshot instead. */
function delayLog(backend) {
  const page = Promise.withResolvers()
  const reads = vi.spyOn(backend, 'readPage').mockReturnValue(page.promise)
  return (index, bytes) => {
    reads.mockRestore()
    vi.spyOn(backend, 'readSnapshot').mockResolvedValueOnce({ bytes, isLast: true })
    page.resolve({ lastIndex: index, snapshotIndex: index, entries: [] })
  }
}

test.for([
  { isCommitted: false, threads: 2, count: 100 },
  { isCommitted: true, threads: 0, count: 1 },
])('the owner learns it from a snapshot on PostgreSQL: %o', async ({ isCommitted, threads, count }) => {
  using councils = vi.spyOn(PostgresCouncil, 'start')
  await using cluster = new Bank('postgres')
  const entity = await open(cluster, threads)
  const third = entity.nodes.find((node) => node !== entity.owner && node !== entity.recipient)
  const partsOf = (node) => councils.mock.calls.find(([name]) => name === node.name)[1]
  const applied = vi.spyOn(partsOf(third).machine, 'apply')
  const [arrived, resumed] = [Promise.withResolvers(), Promise.withResolvers()]
  entity.keepBusy(100)
  await cluster.advance(5)
  entity.send([third], count)
  entity.beforeCommit(() => (arrived.resolve(), resumed.promise))
  await cluster.through(Promise.all([entity.handOff(), arrived.promise]))

  const sendSnapshot = delayLog(partsOf(entity.owner).backend)
  const shardOn = (node) => node.cluster.facts.shardOf('poster/k')
  const handoff = shardOn(entity.owner)
  const pinTo = (node) => {
    const shards = [{ shard: handoff.shard, epoch: shardOn(third).epoch }]
    const command = { type: 'pin', shards, to: node.cluster.member, pin: 'operator' }
    return cluster.through(third.cluster.councilClient.proposals.propose(command))
  }
  await cluster.until(() => shardOn(third).epoch === handoff.epoch)
  // Whatever the outcome is, the snapshot shows the first owner again.
  await pinTo(entity.owner)
  if (isCommitted) resumed.resolve()
  else cluster.kill(entity.recipient.name)
  await cluster.until(() => shardOn(third).owner === handoff.from && shardOn(third).from === 0)
  expect(shardOn(entity.owner), 'it has missed the end').toEqual(handoff)
  sendSnapshot(applied.mock.lastCall[0], partsOf(third).machine.snapshot())
  resumed.resolve()
  await cluster.advance(5_000)

  expect(partsOf(entity.owner).backend.readSnapshot).toHaveBeenCalled()
  await entity.expectAllHandled()
})

test('the cancellation may come at any moment', async () => {
  await using cluster = new Bank()
  const wasCancelled = new Set()
  for (let delayMs = 22; delayMs < 38; delayMs++) {
    const entity = await open(cluster, 2, `k${delayMs}`)
    entity.keepBusy(30)
    await cluster.through(entity.handOff())
    for (let ms = 0; ms < delayMs + 30; ms++, await cluster.advance(1)) {
      if (ms === delayMs) void entity.dropCopy()
      if (ms % 5 === 0) entity.send(entity.nodes, 1, ms % 10 === 0 ? 'ask' : 'tell')
    }
    await cluster.advance(2_000)
    await entity.expectAllHandled()
    wasCancelled.add(entity.reassignments() > 1)
  }
  expect(wasCancelled).toEqual(new Set([true, false]))
})

test.for(['before', 'after'])(
  'unsent tells arrive if they are collected %s the cancellation',
  async (when) => {
    await using cluster = new Bank()
    const sender = await open(cluster, 2)
    const { owner } = sender
    const { coordinator } = owner
    const key = [...'lmnopqrs'].find(
      (one) => owner.cluster.facts.shardOf(`poster/${one}`).owner !== owner.cluster.member,
    )
    const receiver = await open(cluster, 2, key)
    const ref = owner.entity(poster, 'k')
    const relay = (mark) => ref.ask('relay', { key, mark })
    // The sender must restart on the thread that has its tells, not on the one that its key hashes to.
    await cluster.through(
      owner.move(ref, { thread: (coordinator.directory.homes.get(ref.path).thread % 2) + 1 }),
    )
    // The receiver's own handoff keeps the tells waiting.
    receiver.beforeCommit(() => pause(cluster.clock, 800))
    await cluster.through(receiver.handOff())
    await cluster.advance(100)
    await cluster.through(Promise.all([1, 2].map(relay)))

    const spy = vi.spyOn(coordinator, 'collectHandoffMail').mockImplementation(async (...selection) => {
      spy.mockRestore()
      if (when === 'before') await coordinator.collectHandoffMail(...selection)
      await sender.handOff(owner)
      await sender.dropCopy()
      await relay(3)
      if (when === 'after') await coordinator.collectHandoffMail(...selection)
    })
    await cluster.through(sender.handOff())
    await cluster.advance(2_000)

    expect(sender.reassignments()).toBe(2)
    const marks = await cluster.through(owner.entity(poster, key).ask('marks'))
    expect(marks.filter((mark) => mark !== 'first')).toEqual([1, 2, 3])
  },
)
