// A message that only a newer release knows moves its actor there, and `move` takes an entity to another node.
import { defineActor, defineApp, defineEntity, defineWorkflow, workflowResult } from 'troupe'
import { expect, test } from 'vitest'
import { restoreState, snapshotState } from '../../../../runtime/cluster/state/state-snapshot.ts'
import { seededRandom } from '../../../../runtime/contracts/random.ts'
import { pause } from '../../../../runtime/time/pause.ts'
import { Bank, stores } from '../membership/bank.ts'

const keys = Array.from({ length: 12 }, (_, index) => `k${index}`)

const slow = { wait: () => Promise.resolve() }

function release(...names) {
  const on = Object.fromEntries(names.map((name) => [name, ({ state }) => (state.marks += name)]))
  const spec = {
    state: () => ({ marks: '' }),
    on: {
      ...on,
      where: ({ node }) => node.name,
      work: () => slow.wait(),
      pass: (self, key) => self.entity(card, key).ask(names.at(-1)),
    },
  }
  const [card, desk] = [defineEntity('card', spec), defineActor('desk', spec)]
  const errand = defineWorkflow('errand', (flow, key) => flow.ask(card, key, names.at(-1)))
  return {
    card,
    desk,
    errand,
    apps: [defineApp({ name: 'cards', entities: [card, errand], actors: [desk] })],
  }
}

const [first, second] = [release('a'), release('a', 'b')]
const shardsOf = ({ cluster }) =>
  cluster.facts.shards().filter(({ owner }) => owner === cluster.member).length

async function startMixed(cluster) {
  const nodes = [...(await cluster.startAll(['n1', 'n2'], first)), await cluster.start('n3', second)]
  await cluster.advance(2_000)
  return nodes.map(({ node }) => node)
}

test.each(stores)(
  '%s: new messages take effect in order, and the shards balance afterwards',
  async (store) => {
    await using cluster = new Bank(store)
    const [old, , next] = await startMixed(cluster)
    await cluster.through(old.spawn(first.desk, { name: 'desk', place: { node: 'n1' } }))
    await cluster.advance(500)
    const card = (key) => next.entity(second.card, key)
    const replies = [...keys.map(card), next.find('desk')].map((ref) => {
      for (const name of 'aba') ref.tell(name)
      return ref.ask('b')
    })
    expect(new Set(await cluster.through(Promise.all(replies)))).toEqual(new Set(['abab']))
    const wrapped = keys.flatMap((key) => [
      card(`keyed-${key}`).ask('b', undefined, { idempotencyKey: key }),
      next.transact([card(`locked-${key}`)], (one) => one.ask('b'), { retry: true }),
    ])
    expect(new Set(await cluster.through(Promise.all(wrapped)))).toEqual(new Set(['b']))
    const runs = keys.map((key) => next.entity(second.errand, key))
    await cluster.through(Promise.all(runs.map((run, index) => run.ask('start', `run-${index}`))))
    expect(await cluster.through(Promise.all(runs.map((run) => workflowResult(run))), 5_000)).toContain('b')
    await expect(cluster.through(card('k0').ask('c'))).rejects.toMatchObject({ code: 'message-unknown' })
    expect(shardsOf(next)).toBeGreaterThan(90)

    for (const name of ['n1', 'n2']) {
      await cluster.through(cluster.stop(name))
      await cluster.start(name, second)
    }
    await cluster.advance(5_000)
    expect(cluster.running.map(shardsOf).toSorted()).toEqual([85, 85, 86])
  },
)

test.each(stores)('%s: a moved entity stays on its node until that leaves', async (store) => {
  await using cluster = new Bank(store)
  const [node] = await startMixed(cluster)
  const ask = (name) => cluster.through(node.entity(first.card, 'k').ask(name))
  const move = (to) => cluster.through(node.apps.call('move', { actor: 'card/k', to, yes: true }))
  await ask('a')
  for (const to of ['n1', 'n3', 'n2']) {
    expect(await move(to)).toMatchObject({ toNode: to, shard: { types: ['card'] } })
    expect(await ask('where')).toBe(to)
  }
  await cluster.startAll(['n4', 'n5'], first)
  await cluster.advance(5_000)
  expect(await ask('where')).toBe('n2')
  expect(restoreState(snapshotState(node.cluster.facts)).shardOf('card/k').pin).toBe('operator')
  await cluster.through(node.cluster.drain(2))
  await expect(move('n2')).rejects.toMatchObject({ code: 'move-refused' })
  await cluster.advance(2_000)
  expect([await ask('a'), node.cluster.facts.shardOf('card/k').pin]).toEqual(['aa', undefined])
})

test.each(stores)('%s: a release and its rollback fail no ask, and set no copy aside', async (store) => {
  await using cluster = new Bank(store)
  const names = ['n1', 'n2', 'n3']
  const serving = new Map()
  const [asks, failures, warnings] = [[], [], []]
  const random = seededRandom(1)
  const start = async (name, code) =>
    serving.set(name, { code, node: (await cluster.start(name, code)).node })
  for (const name of names) await start(name, first)
  await cluster.advance(2_000)
  const sending = (async () => {
    for (; serving.size > 0; await pause(cluster.clock, 25)) {
      const { node, code } = [...serving.values()][random.integer(serving.size)]
      const ask = node.entity(code.card, `k${random.integer(100)}`).ask(code === first ? 'a' : 'b')
      asks.push(ask.catch(({ message }) => failures.push(message)))
    }
  })()
  for (const code of [second, first])
    for (const name of names) {
      await cluster.advance(1_500)
      const { node } = serving.get(name)
      serving.delete(name)
      await cluster.through(Promise.all(asks))
      warnings.push(...node.runtime.host.events.recent().map(({ detail }) => detail?.message ?? ''))
      await cluster.through(cluster.stop(name))
      await start(name, code)
    }
  serving.clear()
  await cluster.through(Promise.all([sending, ...asks]))
  expect([failures, warnings.filter((text) => text.includes('The local copy'))]).toEqual([[], []])
})

/** Starts work of this length on an old node, and returns another entity of the same shard. */
async function besideLongWork(cluster, workMs) {
  const [old, , next] = await startMixed(cluster)
  slow.wait = () => pause(cluster.clock, workMs)
  const shardOf = (key) => old.cluster.facts.shardOf(`card/${key}`)
  const keysOn = (owner) =>
    Array.from({ length: 200 }, (_, index) => `k${index}`).filter((key) => shardOf(key).owner === owner)
  const [busy, idle] = Map.groupBy(keysOn(1), shardOf)
    .values()
    .find(({ length }) => length > 1)
  const worked = old.entity(first.card, busy).ask('work', undefined, { timeoutMs: workMs + 5_000 })
  await cluster.advance(500)
  return { idle, worked, card: next.entity(second.card, idle), onNew: old.entity(first.card, keysOn(3)[0]) }
}

test.each(
  stores.flatMap((store) => [
    [store, { retry: true }],
    [store, undefined],
  ]),
)(
  '%s: beside a long handler, a new message with the options %j takes effect once and in order',
  async (store, options) => {
    await using cluster = new Bank(store)
    const { card, worked } = await besideLongWork(cluster, 15_000)
    for (const name of 'ba') card.tell(name)
    const [marks] = await cluster.through(Promise.all([card.ask('b', undefined, options), worked]))
    expect(marks).toBe('bab')
  },
)

test.each([undefined, { idempotencyKey: 'once' }, { signal: new AbortController().signal }])(
  'asks that depend on a waiting message wait too, with the options %j',
  async (options) => {
    await using cluster = new Bank()
    const { idle, onNew } = await besideLongWork(cluster, 15_000)
    const replies = [onNew.ask('pass', idle, options), onNew.ask('a')]
    expect(await cluster.through(Promise.all(replies))).toEqual(['b', 'a'])
  },
)

test('a waiting ask expires after its own timeout or a further minute, and then has no effect', async () => {
  await using cluster = new Bank()
  const { card, worked } = await besideLongWork(cluster, 70_000)
  const sinceMs = cluster.clock.now()
  const ends = [{ timeoutMs: 3_000 }, { timeoutMs: 8_000 }, undefined].map((options) =>
    card.ask('b', undefined, options).catch(() => Math.round((cluster.clock.now() - sinceMs) / 1_000)),
  )
  expect(await cluster.through(Promise.all(ends), 70_000)).toEqual([3, 8, 65])
  await cluster.through(worked)
  expect(await cluster.through(card.ask('a'))).toBe('a')
})
