// Tests moving roots between nodes.
import { describe, expect, test } from 'vitest'
import { Fault } from '../../../../runtime/faults/fault.ts'
import { refAt } from '../../../../runtime/messaging/ref.ts'
import { album, hoarder, stayer } from './stayer.ts'
import { TestCluster } from '../../../../scenarios/testing/test-cluster.ts'
import { counter } from '../../../../scenarios/stories/hello/counter.ts'
import type { MoveEnd } from '../../../../node/cluster/moves/moves.ts'
import type { ClusterNode, ClusterNodeOptions } from '../../../../scenarios/testing/test-cluster.ts'

const load = [new URL('../../../../scenarios/stories/hello/counter.ts', import.meta.url).pathname]
const stayerFile = new URL('stayer.ts', import.meta.url).pathname

async function trio(
  cluster: TestCluster,
  options: ClusterNodeOptions = {},
): Promise<[ClusterNode, ClusterNode, ClusterNode]> {
  const nodes = await cluster.startAll(['a', 'b', 'c'], { load, ...options })
  await cluster.until(() => nodes.every(({ cluster: own }) => own.mayAct && own.facts.memberCount === 3))
  return nodes as [ClusterNode, ClusterNode, ClusterNode]
}

/** The nodes in which an actor lives. */
function homesOf(cluster: TestCluster, path: string): string[] {
  return cluster.running
    .filter(({ node }) => node.coordinator?.directory.homes.get(path) !== undefined)
    .map(({ name }) => name)
}

test('moves a root with its state and keeps its ref valid', async () => {
  await using cluster = new TestCluster()
  const [a, b, c] = await trio(cluster)
  const clicks = await cluster.through(a.node.spawn(counter, 'clicks'))
  clicks.tell('increment', 3)
  await cluster.through(a.node.move(clicks, { node: 'b' }))
  expect(homesOf(cluster, 'clicks')).toEqual(['b'])
  clicks.tell('increment', 4)
  expect(await cluster.through(clicks.ask('value'))).toBe(7)
  expect(await cluster.through(c.node.find('clicks')!.ask('value'))).toBe(7)
  expect(await cluster.through(b.node.find('clicks')!.ask('value'))).toBe(7)
  expect(b.cluster.facts.home('clicks')?.member).toBe(b.cluster.member)
})

test('a root can move back before its source has completed the move away', async () => {
  await using cluster = new TestCluster()
  const [a, b] = await trio(cluster)
  const clicks = await cluster.through(a.node.spawn(counter, 'clicks'))
  clicks.tell('increment', 3)
  const { proposals } = a.cluster.councilClient
  const propose = proposals.propose.bind(proposals)
  const answered = Promise.withResolvers<void>()
  proposals.propose = async (command) => {
    const result = await propose(command)
    if (command.type === 'rehome') await answered.promise
    return result
  }
  const away = a.node.move(clicks, { node: 'b' })
  await cluster.until(() => homesOf(cluster, 'clicks').includes('b'))
  const back = b.node.move(clicks, { node: 'a' })
  await cluster.until(() => !homesOf(cluster, 'clicks').includes('b'))
  clicks.tell('increment', 4)
  await cluster.advance(100)
  answered.resolve()
  await cluster.through(Promise.all([away, back]))
  expect([await cluster.through(clicks.ask('value')), homesOf(cluster, 'clicks')]).toEqual([7, ['a']])
})

test('a node sees the new home as soon as the move that it requested resolves', async () => {
  // The leader's commit reaches "c" after the owner's response.
  await using cluster = new TestCluster({
    shapeOf: (from, to) => (from === 'a' && to === 'c' ? { latencyMs: 100 } : undefined),
  })
  const [a, b, c] = await trio(cluster)
  const clicks = await cluster.through(b.node.spawn(counter, 'clicks'))
  await cluster.until(() => c.cluster.facts.home('clicks') !== undefined)
  const home = c.node.move(clicks, { node: 'a' }).then(() => c.cluster.facts.home('clicks')?.member)
  expect(await cluster.through(home)).toBe(a.cluster.member)
})

test('any node can request a move of any root', async () => {
  await using cluster = new TestCluster()
  const [a, , c] = await trio(cluster)
  const clicks = await cluster.through(a.node.spawn(counter, 'clicks'))
  clicks.tell('increment', 5)
  await cluster.advance(50)
  await cluster.through(c.node.move(clicks, { node: 'b' }))
  await cluster.through(c.node.move(clicks, { node: 'c' }))
  await cluster.through(c.node.move(clicks, { node: 'a' }))
  expect(homesOf(cluster, 'clicks')).toEqual(['a'])
  expect(await cluster.through(c.node.find('clicks')!.ask('value'))).toBe(5)
})

test('an anonymous root keeps its path and is registered on its first move', async () => {
  await using cluster = new TestCluster()
  const [a, b, c] = await trio(cluster)
  const nameless = await cluster.through(a.node.spawn(counter))
  nameless.tell('increment', 2)
  expect(a.cluster.facts.homeCount).toBe(0)
  await cluster.through(a.node.move(nameless, { node: 'b' }))
  expect(b.cluster.facts.home(nameless.path)?.member).toBe(b.cluster.member)
  expect(await cluster.through(nameless.ask('value'))).toBe(2)
  await cluster.through(a.node.move(nameless, { node: 'c' }))
  expect(await cluster.through(nameless.ask('value'))).toBe(2)
  await cluster.through(a.node.move(nameless, { node: 'a' }))
  expect(await cluster.through(c.node.find(nameless.path)!.ask('value'))).toBe(2)
  nameless.stop()
  await cluster.advance(100)
  expect(b.cluster.facts.homeCount).toBe(0)
})

test('moves an anonymous root off a draining node', async () => {
  await using cluster = new TestCluster()
  const [a] = await trio(cluster)
  const nameless = await cluster.through(a.node.spawn(counter))
  await cluster.through(a.cluster.drain(a.cluster.member))
  await cluster.through(a.node.move(nameless, { node: 'b' }))
  expect(homesOf(cluster, nameless.path)).toEqual(['b'])
})

test('moves between worker threads of two nodes', async () => {
  await using cluster = new TestCluster()
  const [a, b] = await trio(cluster, { threads: 2 })
  const clicks = await cluster.through(a.node.spawn(counter, { name: 'clicks', place: { thread: 1 } }))
  clicks.tell('increment', 1)
  await cluster.through(a.node.move(clicks, { node: 'b', thread: 2 }))
  const entry = b.node.coordinator!.directory.homes.get('clicks')!
  expect(b.node.coordinator!.slotOf(entry.thread)).toBe(2)
  expect(await cluster.through(clicks.ask('value'))).toBe(1)
})

test('keeps buffers intact when the target rejects the transfer', async () => {
  await using cluster = new TestCluster()
  let isBroken = true
  const failpoint = (step: string): void => {
    if (step === 'restored' && isBroken) throw new Error('no room after all')
  }
  const [a] = await trio(cluster, { load: [stayerFile], failpoint })
  const ref = await cluster.through(a.node.spawn(album, 'album'))
  await expect(cluster.through(a.node.move(ref, { node: 'b' }))).rejects.toThrow('no room after all')
  expect(await cluster.through(ref.ask('weight'))).toBe(1_000_000)
  isBroken = false
  await cluster.through(a.node.move(ref, { node: 'b' }))
  expect(await cluster.through(ref.ask('weight'))).toBe(1_000_000)
})

describe('preconditions are checked before pausing:', () => {
  const codeOf = async (work: Promise<unknown>): Promise<string> => {
    const fault: unknown = await work.then(
      () => undefined,
      (thrown: unknown) => thrown,
    )
    return Fault.is(fault) ? fault.code : String(fault)
  }

  test('a dry run reports them without moving', async () => {
    await using cluster = new TestCluster()
    const [a, b, c] = await trio(cluster)
    const clicks = await cluster.through(a.node.spawn(counter, 'clicks'))
    const plan = await cluster.through(c.cluster.moves.plan('clicks', { node: 'b' }))
    expect(plan).toMatchObject({ path: 'clicks', from: 'a', to: 'b', actors: 1, messages: 0, whyNot: null })
    expect(plan.bytes).toBeGreaterThan(0)
    await cluster.through(a.cluster.drain(b.cluster.member))
    const later = await cluster.through(c.cluster.moves.plan('clicks', { node: 'b' }))
    expect(later.whyNot?.code).toBe('node-draining')
    expect(await cluster.through(codeOf(a.node.move(clicks, { node: 'b' })))).toBe('node-draining')
    expect(homesOf(cluster, 'clicks')).toEqual(['a'])
  })

  test('an unknown node or actor', async () => {
    await using cluster = new TestCluster()
    const [a] = await trio(cluster)
    const clicks = await cluster.through(a.node.spawn(counter, 'clicks'))
    expect(await cluster.through(codeOf(a.node.move(clicks, { node: 'z' })))).toBe('node-unknown')
    expect(await cluster.through(codeOf(a.node.move({ path: 'nobody' }, { node: 'b' })))).toBe(
      'actor-unknown',
    )
  })

  test('a definition that the target does not host', async () => {
    await using cluster = new TestCluster()
    const [a] = await trio(cluster)
    await cluster.start('d')
    const clicks = await cluster.through(a.node.spawn(counter, 'clicks'))
    expect(await cluster.through(codeOf(a.node.move(clicks, { node: 'd' })))).toBe('definition-unhosted')
  })

  test('an untrusted node', async () => {
    await using cluster = new TestCluster()
    const [a] = await trio(cluster)
    const laptop = await cluster.start('laptop', { load, kind: 'local' })
    const clicks = await cluster.through(a.node.spawn(counter, 'clicks'))
    expect(await cluster.through(codeOf(a.node.move(clicks, { node: 'laptop' })))).toBe('move-refused')
    const own = await cluster.through(laptop.node.spawn(counter, 'own'))
    expect(await cluster.through(codeOf(laptop.node.move(own, { node: 'a' })))).toBe('move-refused')
  })

  test('unserializable state, which stays intact', async () => {
    await using cluster = new TestCluster()
    const [a] = await trio(cluster, { load: [...load, stayerFile] })
    const ref = await cluster.through(a.node.spawn(hoarder, 'hoarder'))
    expect(await cluster.through(codeOf(a.node.move(ref, { node: 'b' })))).toBe('state-unmovable')
    expect(await cluster.through(ref.ask('count'))).toBe(3)
    await cluster.advance(20)
    expect(cluster.running.map(({ cluster: own }) => own.moves.arriving)).toEqual([0, 0, 0])
  })

  test('entities, pinned actors and colocated roots', async () => {
    await using cluster = new TestCluster()
    const [a] = await trio(cluster, { load: [...load, stayerFile] })
    const ref = await cluster.through(a.node.spawn(stayer, 'stayer'))
    expect(await cluster.through(codeOf(a.node.move(ref, { node: 'b' })))).toBe('move-refused')
    for (const { node } of cluster.running) node.entities(counter)
    const entity = refAt(a.node.runtime.host, 'counter/k')
    await cluster.through(entity.ask('value'))
    const home = cluster.running.find(
      ({ node }) => node.coordinator?.directory.homes.get('counter/k') !== undefined,
    )
    const code = await cluster.through(
      codeOf(home!.node.move(entity, { node: home!.name === 'b' ? 'c' : 'b' })),
    )
    expect(code).toBe('move-refused')
    await cluster.through(a.node.spawn(counter, 'house'))
    const kin = await cluster.through(a.node.spawn(counter, 'house/cat'))
    expect(await cluster.through(codeOf(a.node.move(kin, { node: 'b' })))).toBe('move-refused')
  })
})

test('concurrent moves succeed or fail independently', async () => {
  await using cluster = new TestCluster()
  const [a, b, c] = await trio(cluster)
  const names = Array.from({ length: 300 }, (_, index) => `clicks-${index}`)
  await cluster.through(Promise.all(names.map((name) => a.node.spawn(counter, name))))
  for (const name of names) refAt(c.node.runtime.host, name).tell('increment', 2)
  const ends: MoveEnd[] = []
  const moving = async (): Promise<void> => {
    for await (const end of a.cluster.moves.moveAll([...names, 'nobody'], { node: 'b' })) ends.push(end)
  }
  await cluster.through(moving())
  expect(ends.filter(({ moved }) => moved !== undefined)).toHaveLength(300)
  expect(ends.flatMap(({ path, fault }) => (fault === undefined ? [] : [`${path} ${fault.code}`]))).toEqual([
    'nobody actor-unknown',
  ])
  expect(b.cluster.facts.homeCountOf(b.cluster.member)).toBe(300)
  const values = await cluster.through(
    Promise.all(names.map((name) => refAt(c.node.runtime.host, name).ask('value'))),
  )
  expect(values.every((value) => value === 2)).toBe(true)
})
