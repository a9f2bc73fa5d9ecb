// Tests the separate stream for large messages between nodes.
import { expect, test } from 'vitest'
import { defineActor } from 'troupe'
import { TestCluster } from '../../../../scenarios/testing/test-cluster.ts'

const log = defineActor('log', {
  state: () => ({ sizes: [] as number[] }),
  on: {
    note(self, bytes: Uint8Array) {
      self.state.sizes.push(bytes.byteLength)
    },
    sizes(self) {
      return self.state.sizes
    },
  },
})

test('a large message keeps per-recipient order without blocking other recipients', async () => {
  await using cluster = new TestCluster({ shape: { latencyMs: 1, bytesPerMs: 1_000 } })
  const [a, b] = await cluster.startAll(['a', 'b'])
  await cluster.until(() => a!.cluster.mayAct && b!.cluster.mayAct)
  for (const name of ['one', 'other']) await cluster.through(a!.node.spawn(log, name))
  await cluster.until(() => b!.cluster.knows('other') && b!.cluster.knows('one'))
  const one = b!.node.find('one')!
  const other = b!.node.find('other')!
  // Warm up both routes and the bulk connection.
  one.tell('note', new Uint8Array(200_000))
  expect(await cluster.through(one.ask('sizes'))).toEqual([200_000])
  expect(await cluster.through(other.ask('sizes'))).toEqual([])
  const beganMs = cluster.clock.now()
  one.tell('note', new Uint8Array(2_000_000))
  one.tell('note', new Uint8Array(1))
  other.tell('note', new Uint8Array(2))
  expect(await cluster.through(other.ask('sizes'))).toEqual([2])
  expect(cluster.clock.now() - beganMs).toBeLessThan(100)
  expect(await cluster.through(one.ask('sizes'))).toEqual([200_000, 2_000_000, 1])
  // Lower bound at 1,000 bytes per millisecond.
  expect(cluster.clock.now() - beganMs).toBeGreaterThan(1_900)
  expect(cluster.network.streams('a', 'b').some(({ dialler }) => dialler.purpose === 'bulk')).toBe(true)
})

test.each([
  ['has no address', []],
  ['refuses connections', ['memory/b']],
])('a large message reaches a node that %s', async (_, addresses) => {
  await using cluster = new TestCluster()
  const a = await cluster.start('a')
  const b = await cluster.start('b', { addresses })
  const at = cluster.network.at.bind(cluster.network)
  cluster.network.at = (address) => (address === 'memory/b' ? undefined : at(address))
  await cluster.through(b.node.spawn(log, 'log'))
  await cluster.until(() => a.cluster.knows('log'))
  const target = a.node.find('log')!
  target.tell('note', new Uint8Array(2_000_000))
  expect(await cluster.through(target.ask('sizes'))).toEqual([2_000_000])
})
