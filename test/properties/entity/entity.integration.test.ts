// Each message of an entity takes effect wholly or not at all: on one disk, and on mirrored ones.
import { test } from 'vitest'
import { TestCluster } from '../../../scenarios/testing/test-cluster.ts'
import { EntityModel } from './model.ts'

const cases = (['saved', 'evented'] as const).flatMap((type) => [
  ...[1, 2, 3].map((seed) => ({ type, seed, names: ['a'], crashes: 6 })),
  { type, seed: 4, names: ['a', 'b', 'c'], crashes: 3 },
])

test.each(cases)(
  '$type on $names agrees with the model, seed $seed',
  async ({ type, seed, names, crashes }) => {
    await using cluster = new TestCluster({ seed, journal: 'disk' })
    const store = {
      through: (work) => cluster.through(work),
      async restart(file: string) {
        const options = { load: [file] }
        const isFirst = cluster.running.length === 0
        await cluster.load([file])
        for (const { name } of cluster.running) cluster.kill(name)
        if (isFirst) await cluster.startAll(names, options)
        else await cluster.through(Promise.all(names.map((name) => cluster.begin(name, options))))
        await cluster.advance(3_000)
        // Commands are imported on first use, which takes real time.
        for (const { node } of cluster.running) await node.apps.describe('state')
        return cluster.running.map(({ node }) => node)
      },
    }
    await new EntityModel(store, type, seed).run(crashes)
  },
)
