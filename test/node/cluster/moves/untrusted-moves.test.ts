// Tests moves between local, proxy and trusted nodes.
import { avatar } from './avatar.ts'
import { counter } from '../../../../scenarios/stories/hello/counter.ts'
import { expect, test } from 'vitest'
import { TestCluster } from '../../../../scenarios/testing/test-cluster.ts'
import type { ClusterNode } from '../../../../scenarios/testing/test-cluster.ts'

const load = ['avatar.ts', '../../../../scenarios/stories/hello/counter.ts'].map(
  (file) => new URL(file, import.meta.url).pathname,
)

async function three(
  cluster: TestCluster,
): Promise<[home: ClusterNode, gate: ClusterNode, laptop: ClusterNode]> {
  const home = await cluster.start('home', { load })
  const gate = await cluster.start('gate', { load, kind: 'proxy' })
  const laptop = await cluster.start('laptop', { load, kind: 'local' })
  const all = [home, gate, laptop]
  await cluster.until(() => all.every(({ cluster: own }) => own.mayAct && own.facts.memberCount === 3))
  return [home, gate, laptop]
}

test('delivers once and in order across moves from local to proxy to trusted and back', async () => {
  await using cluster = new TestCluster()
  const [home, gate, laptop] = await three(cluster)
  const ada = await cluster.through(laptop.node.spawn(avatar, 'ada'))
  await cluster.until(() => home.node.find('ada') !== undefined)
  const speakers = [home, gate, laptop].map(({ node }) => node.find('ada')!)
  let said = 0
  let isOver = false
  const speaking = async (): Promise<void> => {
    for (; !isOver; said++) {
      for (const [index, ref] of speakers.entries()) ref.tell('say', said * 3 + index)
      await new Promise<void>((resolve) => void cluster.clock.alarm(cluster.clock.now() + 1, resolve))
    }
  }
  const spoken = speaking()
  for (const [from, to] of [
    [laptop, 'gate'],
    [gate, 'home'],
    [home, 'laptop'],
    [laptop, 'home'],
  ] as const)
    await cluster.through(from.node.move(ada, { node: to }))
  isOver = true
  await cluster.through(spoken)
  // One node's last message may still be behind a flush marker when another asks.
  await cluster.advance(50)
  const heard = (await cluster.through(speakers[0]!.ask('heard'))) as number[]
  expect(said).toBeGreaterThan(10)
  for (const index of speakers.keys())
    expect(heard.filter((one) => one % 3 === index)).toEqual(
      Array.from({ length: said }, (_, round) => round * 3 + index),
    )
})

test('rejects moving a restricted actor to or from an untrusted node', async () => {
  await using cluster = new TestCluster()
  const [home, , laptop] = await three(cluster)
  const clicks = await cluster.through(laptop.node.spawn(counter, 'clicks'))
  const refusal = { code: 'move-refused', hint: expect.stringContaining("moves: 'anywhere'") as string }
  await expect(cluster.through(laptop.node.move(clicks, { node: 'home' }))).rejects.toMatchObject(refusal)
  const others = await cluster.through(home.node.spawn(counter, 'others'))
  await expect(cluster.through(home.node.move(others, { node: 'laptop' }))).rejects.toMatchObject(refusal)
  // An untrusted source that skips its own check.
  const order = { path: 'clicks', definition: 'counter', version: 1, args: [], options: {} }
  const request = { id: 7, order, actors: 1, definitions: ['counter@1'], thread: null }
  const { endpoint } = laptop.node.coordinator!.rootHost
  const booked = endpoint.call(-home.cluster.member, 'move-book', request)
  await expect(cluster.through(booked)).rejects.toMatchObject({ code: 'move-refused' })
})
