// Large states agree with a plain model through crashes, failovers, moves and an upgrade.
import { describe, expect, test } from 'vitest'
import { TestCluster } from '../../../scenarios/testing/test-cluster.ts'
import { compareWithModel } from './model.ts'
import { BodyCodec } from '../../../node/journal/commit-codec.ts'

const codec = new BodyCodec(String)

async function run(seed: number, names: string[], options: object = {}): Promise<number> {
  await using cluster = new TestCluster({ seed, journal: 'disk' })
  let [load, patches] = [[] as string[], 0]
  const nodes = async () => {
    await cluster.advance(3_000)
    return cluster.running.map(({ node }) => node)
  }
  const countPatches = async (): Promise<void> => {
    const { journal } = cluster.running[0]!.node.runtime.host.durability!
    for (const { body } of (await cluster.through(journal.feed(1, { countMax: 1_000 }))).records)
      if (body.byteLength > 0 && codec.decode(body).patch !== undefined) patches++
  }
  const store = {
    through: (work) => cluster.through(work, 600_000),
    async restart(file: string) {
      load = [file]
      await cluster.load(load)
      if (cluster.running.length === 0) await cluster.startAll(names, { load, ...options })
      else {
        await countPatches()
        for (const { name } of cluster.running) cluster.kill(name)
        await cluster.through(Promise.all(names.map((name) => cluster.begin(name, { load, ...options }))))
      }
      return await nodes()
    },
    async disturb(round: number) {
      const name = names[(round / 2) % names.length]!
      await countPatches()
      if (round % 4 === 0) cluster.kill(name)
      else await cluster.through(cluster.stop(name))
      await cluster.advance(5_000)
      await cluster.start(name, { load, ...options })
      return await nodes()
    },
  }
  await compareWithModel(store, seed, names.length > 1 ? 6 : 4)
  return patches
}

describe('a large state agrees with the model', () => {
  test('on one node', async () => expect(await run(1, ['a'])).toBeGreaterThan(50))
  test('with a worker', async () => expect(await run(2, ['a'], { threads: 1 })).toBeGreaterThan(50))
  test('on three nodes', async () => expect(await run(3, ['a', 'b', 'c'])).toBeGreaterThan(50))
})
