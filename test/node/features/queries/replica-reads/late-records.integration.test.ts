// A former owner's record can reach a journal after the shard has moved. Once a read has shown it, it must not be lost.
import { describe, expect, test, vi } from 'vitest'
import { journalOf, keys, ShelfCluster } from './shelf-cluster.ts'

const path = 'rack/r-0'
const both = 'first,late'
const syncMs = 5_000

/** Kills the owner while one node syncs a record that no other has. @returns the old owner, the new one and the third node */
async function failOver(options, slowNode: 'successor' | 'third') {
  for (const swap of [false, true]) {
    const cluster = await ShelfCluster.open(options)
    const [owner, ...others] = [...new Set([...cluster.holdersOf(path), ...cluster.running])]
    const [slow, other] = swap ? others.toReversed() : others
    const restore = cluster.remainsOf(owner.name).imageOfJournal()
    const heals = [cluster.cutOff([owner.name], 'drop', [other.name]), cluster.slowSyncs(slow, syncMs)]
    void cluster.add(owner, path, 'late').catch(() => undefined)
    await cluster.advance(30)
    cluster.kill(owner.name)
    restore()
    for (const heal of heals) heal()
    await cluster.until(() => [slow, other].some((one) => one.cluster.mirrors.ownership.ofActor(path)))
    await cluster.advance(100)
    const [successor, third] = cluster.nodesOf(path)
    if ((slowNode === 'successor' ? successor : third) === slow) {
      expect(await seqOn(cluster, slow)).toBe(1)
      return { cluster, owner, successor, third }
    }
    await cluster[Symbol.asyncDispose]()
  }
  throw new Error('The wrong node has taken over')
}

async function seqOn(cluster: ShelfCluster, node): Promise<number> {
  return (await cluster.through(journalOf(node).head(path))).seq
}

describe.each([{ mirrors: 1 }, { mirrors: 2 }])('with $mirrors mirrors', (options) => {
  test('a record that the new owner was still syncing at its first read survives a second failure', async () => {
    const { cluster, owner, successor } = await failOver(options, 'successor')
    await cluster.through(successor.node.queries.query('shelf', {}))
    await cluster.advance(syncMs)
    expect(await cluster.shown(path)).toEqual([both])
    cluster.kill(successor.name)
    await cluster.startNode(owner.name)
    await cluster.advance(10_000)
    expect(await cluster.shown(path)).toEqual([both])
  })
})

test('a handoff includes a record that the new owner was still syncing', async () => {
  const { cluster, successor, third } = await failOver({ mirrors: 1 }, 'successor')
  await cluster.through(successor.cluster.drain(successor.cluster.member))
  await cluster.advance(syncMs + 5_000)
  expect(cluster.nodesOf(path)[0]).toBe(third)
  expect(await cluster.shown(path)).toEqual([both])
})

test('a mirror does not show a record that it was still syncing when the new owner compared its copy', async () => {
  const { cluster, owner, successor } = await failOver({ mirrors: 2 }, 'third')
  await cluster.startNode(owner.name)
  await cluster.through(successor.cluster.mirrors.baselines.renew())
  await cluster.warmUp()
  await cluster.advance(syncMs)
  await cluster.warmUp()
  expect(await cluster.shown(path)).toEqual(['first'])
})

/** Holds back an owner's next record on its way to a mirror. */
async function delayRecord(cluster: ShelfCluster, id: string) {
  const [owner, mirror] = cluster.holdersOf(id)
  const { server } = mirror.cluster.mirrors
  await cluster.through(cluster.add(owner, id, 'second'))
  const [last] = await cluster.through(journalOf(owner).read(id, 2, 1))
  // The request to close the replica would follow the record, so it is delayed too.
  vi.spyOn(owner.cluster.mirrors.pool.to(mirror.cluster.member), 'forget').mockImplementation(() => {})
  using held = vi.spyOn(server, 'handle').mockImplementation(async () => undefined)
  owner.cluster.mirrors.announce({ ...last, seq: 3 })
  await cluster.advance(30)
  const [from, request] = held.mock.calls.find(([, { type }]) => type === 'copy')
  return {
    hasMoved: () => mirror.cluster.mirrors.ownership.ofActor(id, from) === undefined,
    deliver: () => cluster.through(server.handle(from, request)),
  }
}

test('a replica refuses a delayed record once its sender has handed the shard off', async () => {
  const cluster = await ShelfCluster.open({ mirrors: 1 })
  const delayed = []
  for (const key of keys) delayed.push(await delayRecord(cluster, `rack/${key}`))
  await cluster.startNode('d')
  await cluster.until(() => delayed.some(({ hasMoved }) => hasMoved()))
  expect(await delayed.find(({ hasMoved }) => hasMoved()).deliver()).toMatchObject({ refused: [0] })
})
