// Group replication, node loss, watchers and limits.
import { afterEach, expect, test } from 'vitest'
import { Fault } from 'troupe'
import { ManualClock } from 'troupe/testing'
import { seededRandom } from '../../../../runtime/contracts/random.ts'
import { Groups, gossipMs, failoverGraceMsMax } from '../../../../runtime/cluster/groups/groups.ts'
import { groupWatchersMax } from '../../../../runtime/cluster/groups/group-index.ts'
import { encodeGroupMessage } from '../../../../runtime/cluster/groups/group-message.ts'
import { entriesMax } from '../../../../runtime/cluster/groups/local-entries.ts'

const open: Groups[] = []
afterEach(() => {
  for (const groups of open.splice(0)) groups.close()
})

/** Nodes 1 to `count` that all know each other. @param passes whether a message arrives */
function cluster(count: number, passes: (from: number, to: number) => boolean = () => true) {
  const clock = new ManualClock()
  const nodes = new Map<number, Groups>()
  for (let self = 1; self <= count; self++) {
    const send = (to: number, bytes: Uint8Array): void => {
      clock.later(() => passes(self, to) && nodes.get(to)?.receive(self, bytes))
    }
    nodes.set(self, new Groups({ self, clock, random: seededRandom(self), send }))
  }
  open.push(...nodes.values())
  for (const [self, groups] of nodes) for (const peer of nodes.keys()) if (peer !== self) groups.addPeer(peer)
  return { clock, nodes, node: (number: number) => nodes.get(number)! }
}

test('replicates joins and leaves to every node', async () => {
  const { clock, node } = cluster(3)
  node(1).join('chat', 'a/one')
  node(2).join('chat', 'b/two')
  expect(node(1).members('chat')).toEqual(['a/one'])
  await clock.advance(0)
  expect(node(3).members('chat').toSorted()).toEqual(['a/one', 'b/two'])
  node(1).leave('chat', 'a/one')
  await clock.advance(0)
  expect(node(3).members('chat')).toEqual(['b/two'])
})

test('an actor that has ended leaves all its groups', async () => {
  const { clock, node } = cluster(2)
  node(1).join('chat', 'a')
  node(1).join('news', 'a')
  expect(node(1).groupsOf('a')).toEqual(['chat', 'news'])
  node(1).leaveAll('a')
  await clock.advance(0)
  expect([...node(2).groups()]).toEqual([])
  expect(node(1).groupsOf('a')).toEqual([])
})

test('drops the entries of a removed node at once, and rejects and counts its later messages', async () => {
  const { clock, node } = cluster(2)
  node(1).join('chat', 'a')
  await clock.advance(0)
  node(2).removePeer(1)
  expect(node(2).members('chat')).toEqual([])
  node(1).join('chat', 'b')
  await clock.advance(0)
  expect(node(2).members('chat')).toEqual([])
  expect(node(2).refused).toBe(1)
})

test('a failed-over actor stays in its groups for a grace period, or longer if announced again', async () => {
  const { clock, node } = cluster(3)
  const heard: string[] = []
  node(3).watch('chat', ({ path, isIn }) => heard.push(`${isIn ? '+' : '-'}${path}`))
  for (const path of ['taken', 'left', 'dead']) node(1).join('chat', path)
  await clock.advance(0)
  const livesOn = (path: string): boolean => path !== 'dead'
  expect(
    node(3)
      .removePeer(1, livesOn)
      .map(({ path }) => path),
  ).toEqual(['taken', 'left'])
  expect(node(3).members('chat')).toEqual(['taken', 'left'])
  node(2).join('chat', 'taken')
  await clock.advance(failoverGraceMsMax)
  expect(node(3).members('chat')).toEqual(['taken'])
  expect(heard).toEqual(['+taken', '+left', '+dead', '-dead', '-left'])
})

test('repairs lost messages within a few rounds', async () => {
  let isCut = true
  const { clock, node } = cluster(2, () => !isCut)
  node(1).join('chat', 'a')
  await clock.advance(10 * gossipMs)
  expect(node(2).members('chat')).toEqual([])
  isCut = false
  await clock.advance(2 * gossipMs)
  expect(node(2).members('chat')).toEqual(['a'])
})

test('splits a large delta across messages', async () => {
  const { clock, node } = cluster(2)
  const paths = Array.from({ length: 3_000 }, (_, number) => `actor-${number}`)
  for (const path of paths) node(1).join('all', path)
  await clock.advance(0)
  expect(node(2).members('all')).toEqual(paths)
})

test('resyncs after missing pruned tombstones and reports only the differences', async () => {
  let isCut = false
  const { clock, node } = cluster(2, () => !isCut)
  node(1).join('all', 'stays')
  node(1).join('all', 'goes')
  await clock.advance(0)
  isCut = true
  node(1).leave('all', 'goes')
  for (let number = 0; number < 30_000; number++) {
    node(1).join('all', `short-${number}`)
    node(1).leave('all', `short-${number}`)
  }
  for (let number = 0; number < 3_000; number++) node(1).join('all', `new-${number}`)
  await clock.advance(0)
  isCut = false
  const heard: string[] = []
  node(2).watch('all', ({ path, isIn }) => heard.push(`${isIn ? '+' : '-'}${path}`))
  await clock.advance(2 * gossipMs)
  expect(node(2).members('all').toSorted()).toEqual(node(1).members('all').toSorted())
  expect(heard.length).toBe(3_001)
  expect(heard.filter((one) => !one.startsWith('+new-'))).toEqual(['-goes'])
})

test('notifies a watcher of joins and leaves until it unsubscribes', async () => {
  const { clock, node } = cluster(2)
  const heard: string[] = []
  const end = node(2).watch('chat', ({ path, isIn }) => heard.push(`${isIn ? '+' : '-'}${path}`))
  node(1).join('chat', 'a')
  node(1).join('other', 'a')
  await clock.advance(0)
  node(1).leave('chat', 'a')
  await clock.advance(0)
  end()
  end()
  node(1).join('chat', 'b')
  await clock.advance(0)
  expect(heard).toEqual(['+a', '-a'])
})

test('an actor announced by two nodes appears once and stays while either announces it', async () => {
  const { clock, node } = cluster(3)
  const heard: string[] = []
  node(3).watch('chat', ({ path, isIn }) => heard.push(`${isIn ? '+' : '-'}${path}`))
  node(1).join('chat', 'a')
  await clock.advance(0)
  node(2).join('chat', 'a')
  await clock.advance(0)
  node(1).leaveAll('a')
  await clock.advance(0)
  expect(node(3).members('chat')).toEqual(['a'])
  expect(heard).toEqual(['+a'])
})

test('the entries of a node and the watches on it have a limit', () => {
  const { node } = cluster(1)
  for (let number = 0; number < entriesMax; number++) node(1).join('all', `actor-${number}`)
  expect(() => node(1).join('all', 'one-more')).toThrow(expect.objectContaining({ code: 'groups-full' }))
  node(1).join('all', 'actor-7')
  node(1).leave('all', 'actor-7')
  node(1).join('all', 'one-more')
  for (let number = 0; number < groupWatchersMax; number++) node(1).watch(`group-${number}`, () => undefined)
  expect(() => node(1).watch('all', () => undefined)).toThrow(Fault)
})

test('a group has a name like a path', () => {
  const { node } = cluster(1)
  expect(() => node(1).join('no name', 'a')).toThrow(expect.objectContaining({ code: 'name-invalid' }))
  expect(() => node(1).join('group', '../a')).toThrow(expect.objectContaining({ code: 'name-invalid' }))
})

test('a hostile node cannot crash a peer or exhaust its memory', async () => {
  const { clock, node } = cluster(2)
  const bad = [
    new Uint8Array(0),
    Uint8Array.of(1, 9),
    Uint8Array.of(1, 3, 255),
    new Uint8Array(100_000).fill(255),
  ]
  for (const bytes of bad) node(2).receive(1, bytes)
  node(2).receive(7, encodeGroupMessage({ type: 'have', version: 1 }))
  expect(node(2).refused).toBe(bad.length + 1)
  for (let page = 0; page < 110; page++) {
    const changes = Array.from({ length: 1_000 }, (_, number) => {
      const version = page * 1_000 + number + 1
      return { version, isIn: true, group: 'flood', path: `x-${version}` }
    })
    const [from, to] = [page * 1_000, (page + 1) * 1_000]
    node(2).receive(1, encodeGroupMessage({ type: 'news', from, to, version: to, isReset: false, changes }))
  }
  expect(node(2).members('flood').length).toBe(entriesMax)
  node(2).removePeer(1)
  expect(node(2).members('flood')).toEqual([])
  await clock.advance(0)
})

test('rejects a delta with unordered or out-of-range changes', () => {
  const { node } = cluster(2)
  const change = { isIn: true, group: 'g', path: 'p' }
  const news = { type: 'news', from: 2, to: 5, version: 5, isReset: false } as const
  const flawed = [
    { ...news, changes: [{ ...change, version: 2 }] },
    { ...news, changes: [{ ...change, version: 6 }] },
    { ...news, changes: [4, 4].map((version) => ({ ...change, version })) },
    { ...news, version: 4, changes: [] },
  ]
  for (const message of flawed) node(2).receive(1, encodeGroupMessage(message))
  expect(node(2).refused).toBe(flawed.length)
})
