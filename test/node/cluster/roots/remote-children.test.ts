// Tests supervision of children on other nodes.
import { expect, test } from 'vitest'
import { boss, group, worker } from '../fixtures/remote-family.ts'
import { TestCluster } from '../../../../scenarios/testing/test-cluster.ts'
import type { ClusterNode } from '../../../../scenarios/testing/test-cluster.ts'
import type { RefOf } from 'troupe'

const file = new URL('../fixtures/remote-family.ts', import.meta.url).pathname

interface Family {
  readonly cluster: TestCluster
  readonly nodes: readonly ClusterNode[]
  readonly chief: RefOf<typeof boss>
}

/** Three nodes: a parent without failover on the first, and its child on the second or anywhere. */
async function family(cluster: TestCluster, node = 'b', threads = 0): Promise<Family> {
  const nodes = await cluster.startAll(['a', 'b', 'c'], { load: [file], threads })
  await cluster.until(() => nodes.every(({ cluster: own }) => own.mayAct && own.facts.memberCount === 3))
  const options = { name: 'chief', place: { node: 'a' }, onNodeLoss: 'rehome' } as const
  return { cluster, nodes, chief: await cluster.through(nodes[0]!.node.spawn(boss, options, node)) }
}

/** The child's node according to the cluster state. */
function homeOf({ cluster }: Family, path = 'hand'): string | undefined {
  const { facts } = cluster.running[0]!.cluster
  return facts.member(facts.home(path)?.member ?? 0)?.name
}

/** Nodes that have an actor at the path, including frozen ones. */
function livesOn({ cluster }: Family, path = 'hand'): string[] {
  return cluster.running.filter(({ node }) => node.runtime.cellAt(path) !== undefined).map(({ name }) => name)
}

test('a remote child runs as a root, is listed as a child, and stops before its parent', async () => {
  await using cluster = new TestCluster()
  const home = await family(cluster)
  expect(livesOn(home)).toEqual(['b'])
  expect(await cluster.through(home.chief.ask('children'))).toEqual(['hand'])
  expect(await cluster.through(home.chief.ask('work', 3))).toBe(3)
  const ends: string[] = []
  home.nodes[0]!.node.find('hand')?.watch(({ cause }) => ends.push(`hand ${cause}`))
  home.chief.watch(({ cause }) => ends.push(`chief ${cause}`))
  home.chief.stop()
  await cluster.until(() => ends.length === 2 && homeOf(home) === undefined)
  expect(ends).toEqual(['hand stopped', 'chief stopped'])
  expect(livesOn(home)).toEqual([])
})

test('restarts a failing child and escalates at the restart limit', async () => {
  await using cluster = new TestCluster()
  const home = await family(cluster)
  await cluster.through(home.chief.ask('work', 3))
  const fail = async (): Promise<void> => {
    const asked = home.nodes[2]!.node.find('hand')!.ask('fail')
    await expect(cluster.through(asked)).rejects.toMatchObject({ code: 'handler-failed' })
    await cluster.advance(500)
  }
  await fail()
  expect(await cluster.through(home.chief.ask('work', 1))).toBe(1)
  const restarts = (): number => home.nodes[0]!.node.runtime.cellAt('chief')?.extrasIfAny?.restarts ?? 0
  for (let count = 0; count < 2; count++) await fail()
  expect(restarts()).toBe(0)
  await fail()
  expect(restarts()).toBe(1)
  expect(await cluster.through(home.chief.ask('work', 1))).toBe(1)
})

test("applies the parent's fault rules: reply, stop or restart", async () => {
  await using cluster = new TestCluster()
  const home = await family(cluster)
  const refuse = async (code: string): Promise<void> => {
    await expect(
      cluster.through(home.nodes[2]!.node.find('hand')!.ask('refuse', code)),
    ).rejects.toMatchObject({ code })
    await cluster.advance(500)
  }
  await cluster.through(home.chief.ask('work', 3))
  await refuse('hand-unwilling')
  expect(await cluster.through(home.chief.ask('work', 1))).toBe(4)
  await refuse('hand-tired')
  expect(await cluster.through(home.chief.ask('work', 1))).toBe(1)
  await refuse('hand-gone')
  expect(await cluster.through(home.chief.ask('children'))).toEqual([])
  expect(livesOn(home)).toEqual([])
})

test('restarts a killed child but not one stopped by its parent', async () => {
  await using cluster = new TestCluster()
  const home = await family(cluster)
  await cluster.through(home.chief.ask('work', 3))
  home.nodes[2]!.node.find('hand')!.kill()
  await cluster.advance(500)
  expect(await cluster.through(home.chief.ask('work', 1))).toBe(1)
  await cluster.through(home.chief.ask('dismiss'))
  await cluster.until(() => homeOf(home) === undefined)
  expect(await cluster.through(home.chief.ask('children'))).toEqual([])
})

test.for(['kill', 'cut'] as const)(
  'restarts a child once, elsewhere, when its node is lost (%s)',
  async (how) => {
    await using cluster = new TestCluster()
    const home = await family(cluster, '')
    const lost = homeOf(home)!
    const heal = how === 'cut' ? cluster.cutOff([lost]) : undefined
    if (how === 'kill') cluster.kill(lost)
    // The name is claimed before the child starts.
    await cluster.until(() => livesOn(home).some((name) => name !== lost && name === homeOf(home)))
    expect(await cluster.through(home.chief.ask('work', 1))).toBe(1)
    heal?.()
    await cluster.advance(20_000)
    expect(livesOn(home)).toEqual([homeOf(home)])
  },
)

test.for(['kill', 'cut'] as const)(
  'replaces the child when the node of its parent is lost (%s)',
  async (how) => {
    await using cluster = new TestCluster()
    const home = await family(cluster)
    const old = home.nodes[1]!.node.runtime.cellAt('hand')
    const heal = how === 'cut' ? cluster.cutOff(['a']) : undefined
    if (how === 'kill') cluster.kill('a')
    const [, b, c] = home.nodes
    await cluster.until(
      () => b!.cluster.facts.home('chief')?.isSettled === true && b!.cluster.facts.memberCount === 2,
    )
    await cluster.until(
      () => b!.node.runtime.cellAt('hand') !== undefined && b!.node.runtime.cellAt('hand') !== old,
    )
    expect(await cluster.through(c!.node.find('chief')!.ask('work', 1))).toBe(1)
    heal?.()
    await cluster.advance(20_000)
    expect(livesOn(home)).toEqual(['b'])
    expect(livesOn(home, 'chief')).toHaveLength(1)
  },
)

test('stops an orphaned child', async () => {
  await using cluster = new TestCluster()
  const home = await family(cluster)
  const [a, b] = home.nodes
  const options = { name: 'brief', place: { node: 'a' }, onNodeLoss: 'stop' } as const
  await cluster.through(a!.node.spawn(group, options, ['b', 'c']))
  expect([livesOn(home, 'brief-b'), livesOn(home, 'brief-c')]).toEqual([['b'], ['c']])
  cluster.kill('a')
  await cluster.until(
    () => b!.cluster.facts.home('brief-b') === undefined && b!.cluster.facts.home('brief-c') === undefined,
  )
  expect([livesOn(home, 'brief-b'), livesOn(home, 'brief-c')]).toEqual([[], []])
})

test('applies one-for-all across nodes', async () => {
  await using cluster = new TestCluster()
  const home = await family(cluster)
  const [a, b] = home.nodes
  await cluster.through(a!.node.spawn(group, { name: 'brief', place: { node: 'a' } }, ['b', 'c']))
  const work = (path: string): Promise<unknown> => cluster.through(a!.node.find(path)!.ask('work', 1))
  expect([await work('brief-b'), await work('brief-c')]).toEqual([1, 1])
  await expect(cluster.through(b!.node.find('brief-b')!.ask('fail'))).rejects.toMatchObject({
    code: 'handler-failed',
  })
  await cluster.advance(1_000)
  expect([await work('brief-b'), await work('brief-c')]).toEqual([1, 1])
})

test('works in worker threads and survives a thread move of the parent', async () => {
  await using cluster = new TestCluster()
  const home = await family(cluster, 'b', 2)
  expect(await cluster.through(home.chief.ask('work', 3))).toBe(3)
  for (const thread of [0, 1, 2]) {
    await cluster.through(home.nodes[0]!.node.move(home.chief, { thread }))
    expect(await cluster.through(home.chief.ask('work', 1))).toBeGreaterThan(3)
  }
  home.nodes[2]!.node.find('hand')!.kill()
  await cluster.advance(500)
  expect(await cluster.through(home.chief.ask('work', 1))).toBe(1)
})

test('keeps supervising after parent and child move to other nodes', async () => {
  await using cluster = new TestCluster()
  const home = await family(cluster)
  const [a, , c] = home.nodes
  const work = (): Promise<unknown> => cluster.through(home.chief.ask('work', 1))
  expect(await work()).toBe(1)
  await cluster.through(a!.node.move(home.chief, { node: 'c' }))
  expect(await work()).toBe(2)
  await cluster.through(a!.node.move({ path: 'hand' }, { node: 'a' }))
  expect([await work(), livesOn(home), livesOn(home, 'chief')]).toEqual([3, ['a'], ['c']])
  await expect(cluster.through(c!.node.find('hand')!.ask('fail'))).rejects.toMatchObject({
    code: 'handler-failed',
  })
  await cluster.advance(500)
  expect([await work(), livesOn(home)]).toEqual([1, ['a']])
  home.chief.stop()
  await cluster.until(() => homeOf(home) === undefined)
  expect(livesOn(home)).toEqual([])
})

test('reports a failed start and cleans up', async () => {
  await using cluster = new TestCluster()
  const home = await family(cluster)
  const start = (node: string): Promise<unknown> =>
    cluster.through(home.nodes[0]!.node.spawn(boss, { name: 'other', place: { node: 'a' } }, node))
  await expect(start('nowhere')).rejects.toMatchObject({ code: 'node-unknown' })
  // The name belongs to another parent's child.
  await expect(start('c')).rejects.toMatchObject({ code: 'name-taken' })
  expect(livesOn(home)).toEqual(['b'])
  await expect(cluster.through(home.nodes[0]!.node.spawn(worker, 'hand'))).rejects.toMatchObject({
    code: 'name-taken',
  })
})
