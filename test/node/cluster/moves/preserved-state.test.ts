// Tests that a node move preserves mailbox, asks, stash, timers, watches, children and behaviour.
import { expect, test, vi } from 'vitest'
import { refAt } from '../../../../runtime/messaging/ref.ts'
import { RouteTable } from '../../../../transports/routing/route-table.ts'
import { TestCluster } from '../../../../scenarios/testing/test-cluster.ts'
import { traveller } from '../../hosting/threads/fixtures/movable-actors.ts'
import type { ClusterNode } from '../../../../scenarios/testing/test-cluster.ts'
import type { LocalRef } from '../../../../runtime/messaging/ref.ts'

const load = [new URL('../../hosting/threads/fixtures/movable-actors.ts', import.meta.url).pathname]

interface Stage extends AsyncDisposable {
  readonly cluster: TestCluster
  readonly a: ClusterNode
  readonly b: ClusterNode
  readonly c: ClusterNode
  /** Lives on a. */
  readonly ada: LocalRef
  /** Returns an actor's ref on a given node. */
  at(node: ClusterNode, path?: string): LocalRef
  move(to: string, path?: string): Promise<void>
}

async function staged(threads = 0, cluster = new TestCluster()): Promise<Stage> {
  const [a, b, c] = await cluster.startAll(['a', 'b', 'c'], { load, threads })
  await cluster.until(() =>
    [a, b, c].every((one) => one!.cluster.mayAct && one!.cluster.facts.memberCount === 3),
  )
  const ada = (await cluster.through(a!.node.spawn(traveller, 'ada'))) as unknown as LocalRef
  await cluster.advance(20)
  return {
    cluster,
    a: a!,
    b: b!,
    c: c!,
    ada,
    at: (node, path = 'ada') => refAt(node.node.runtime.host, path),
    move: (to, path = 'ada') => cluster.through(a!.node.move({ path }, { node: to })),
    [Symbol.asyncDispose]: () => cluster[Symbol.asyncDispose](),
  }
}

for (const threads of [0, 1]) {
  const where = threads === 0 ? 'nodes' : 'threads of nodes'

  test(`between ${where}: answers pending asks from any node`, async () => {
    await using stage = await staged(threads)
    const { a, b, c, ada, cluster, at, move } = stage
    const answers = [a, b, c].map((node) => at(node).ask('reached', 3, { timeoutMs: 10_000 }))
    await cluster.advance(20)
    await move('b')
    ada.tell('add', 1)
    at(b).tell('add', 1)
    at(c).tell('add', 1)
    expect(await cluster.through(Promise.all(answers))).toEqual([3, 3, 3])
    expect(cluster.thrown).toEqual([])
  })

  test(`between ${where}: timers keep their remaining time`, async () => {
    await using stage = await staged(threads)
    const { ada, cluster, move } = stage
    ada.tell('later', 500)
    ada.tell('beat', 1_000)
    await cluster.advance(300)
    const startMs = cluster.clock.now()
    await move('c')
    const tookMs = cluster.clock.now() - startMs
    expect(await cluster.through(ada.ask('count'))).toBe(0)
    await cluster.advance(150 - tookMs)
    expect(await cluster.through(ada.ask('count'))).toBe(0)
    await cluster.advance(100)
    expect(await cluster.through(ada.ask('count'))).toBe(1)
    await cluster.advance(1_000)
    expect(await cluster.through(ada.ask('count'))).toBe(2)
  })

  test(`between ${where}: watchers see no move and exactly one termination`, async () => {
    await using stage = await staged(threads)
    const { a, b, c, ada, cluster, at, move } = stage
    for (const node of [a, b, c]) {
      const name = `watcher-${node.name}`
      await cluster.through(a.node.spawn(traveller, { name, place: { node: node.name } }))
      at(a, name).tell('watch', ada)
    }
    const heard: string[] = []
    for (const node of [a, b, c]) at(node).watch(({ cause }) => heard.push(`${node.name} ${cause}`))
    await cluster.advance(50)
    await move('b')
    await move('c')
    await move('b')
    await cluster.advance(50)
    expect(heard).toEqual([])
    ada.stop()
    await cluster.advance(100)
    expect(heard.toSorted()).toEqual(['a stopped', 'b stopped', 'c stopped'])
    for (const node of [a, b, c]) {
      const heardThere = await cluster.through(at(a, `watcher-${node.name}`).ask('heard'))
      expect(heardThere).toEqual([{ path: 'ada', cause: 'stopped' }])
    }
  })

  test(`between ${where}: its own watches still fire once`, async () => {
    await using stage = await staged(threads)
    const { a, b, c, ada, cluster, at, move } = stage
    for (const node of [a, b, c]) {
      await cluster.through(
        a.node.spawn(traveller, { name: `star-${node.name}`, place: { node: node.name } }),
      )
      ada.tell('watch', at(a, `star-${node.name}`))
    }
    await cluster.advance(50)
    await move('b')
    for (const node of [a, b, c]) at(a, `star-${node.name}`).stop()
    await cluster.advance(100)
    const heard = (await cluster.through(ada.ask('heard'))) as { path: string; cause: string }[]
    expect(heard.toSorted((one, other) => one.path.localeCompare(other.path))).toEqual(
      ['a', 'b', 'c'].map((name) => ({ path: `star-${name}`, cause: 'stopped' })),
    )
  })

  test(`between ${where}: preserves behaviour, stash and children`, async () => {
    await using stage = await staged(threads)
    const { a, b, c, ada, cluster, at, move } = stage
    await cluster.through(ada.ask('child'))
    at(c, 'ada/kid').tell('add', 5)
    ada.tell('aside', 'one')
    ada.tell('aside', 'two')
    await cluster.advance(20)
    await move('b')
    at(c).tell('open')
    expect(await cluster.through(at(b).ask('gathered', 3))).toEqual(['open', 'one', 'two'])
    expect(await cluster.through(at(a, 'ada/kid').ask('count'))).toBe(5)
    ada.tell('sleep')
    await cluster.advance(20)
    await move('c')
    expect(await cluster.through(at(a).ask('mood'))).toBe('asleep')
    ada.tell('wake')
    expect(await cluster.through(at(a, 'ada/kid').ask('count'))).toBe(5)
  })

  test(`between ${where}: preserves per-sender order`, async () => {
    await using stage = await staged(threads)
    const { a, b, c, cluster, at, move } = stage
    const tell = async (): Promise<void> => {
      for (let number = 1; number <= 200; number++) {
        for (const node of [a, b, c]) at(node).tell('note', `${node.name} ${number}`)
        if (number % 7 === 0)
          await new Promise<void>((go) => void cluster.clock.alarm(cluster.clock.now() + 0.4, go))
      }
    }
    const told = tell()
    for (const to of ['b', 'c', 'a', 'b']) await move(to)
    await told
    const notes = (await cluster.through(at(a).ask('gathered', 600, { timeoutMs: 10_000 }))) as string[]
    for (const { name } of [a, b, c])
      expect(notes.filter((note) => note.startsWith(name))).toEqual(
        Array.from({ length: 200 }, (_, index) => `${name} ${index + 1}`),
      )
  })
}

test('a target that learns of the decision after the source gets all messages in order, and returns none', async () => {
  const shapeOf = (from, to) => ({ latencyMs: from === 'a' && to === 'c' ? 50 : 1 })
  await using stage = await staged(0, new TestCluster({ shapeOf }))
  const { a, b, cluster, at, move } = stage
  expect(a.cluster.councilClient.council.role).toBe('leader')
  await move('b')
  using hold = vi.spyOn(RouteTable.prototype, 'hold')
  const moved = b.node.move({ path: 'ada' }, { node: 'c' })
  const sent = Array.from({ length: 300 }, (_, index) => `b ${index}`)
  for (const note of sent) {
    at(b).tell('note', note)
    await cluster.advance(1)
  }
  await cluster.through(moved)
  expect(await cluster.through(at(b).ask('gathered', 300, { timeoutMs: 10_000 }))).toEqual(sent)
  expect(hold.mock.calls.filter(([, list]) => list === 'returned')).toHaveLength(0)
})
