// Tests reconnecting after a certificate renewal.
import { expect, test } from 'vitest'
import { counter } from '../../../../../scenarios/stories/hello/counter.ts'
import { TestCluster } from '../../../../../scenarios/testing/test-cluster.ts'

const file = new URL('../../../../../scenarios/stories/hello/counter.ts', import.meta.url).pathname

test('replaces all connections without losing messages', async () => {
  await using cluster = new TestCluster()
  const [a, b] = await cluster.startAll(['a', 'b'], { load: [file] })
  await cluster.until(() => a!.cluster.mayAct && b!.cluster.mayAct)
  const ref = await cluster.through(a!.node.spawn(counter, { name: 'clicks', place: { node: 'b' } }))
  const { line } = a!.cluster.talk(b!.cluster.member)!
  const before = line.session.stream
  for (let count = 0; count < 50; count++) ref.tell('increment', 1)
  a!.cluster.peerNetwork.certificateRenewed()
  for (let count = 0; count < 50; count++) ref.tell('increment', 1)
  await cluster.until(() => line.isAttached && line.session.stream !== before)
  expect(await cluster.through(ref.ask('value'))).toBe(100)
})
