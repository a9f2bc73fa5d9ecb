// Queries, reads and watches of real nodes agree with a map, beside a node of release 0.9.0 and through crashes.
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { MixedCluster } from '../../../../compatibility/mixed-cluster.ts'
import { postgresBin, startPostgres } from '../../../../support/postgres.ts'
import { releaseFolder } from '../../../../support/programs.ts'
import { CardModel, keys } from './card-model.ts'
import { withLateCommit } from './late-commit.ts'

const previous = releaseFolder('7a56f662')

/** @returns a function that waits until the watches show the model's values */
async function watchAll(client, model) {
  const { type, queries } = model
  const watches = [
    client.watchRead('card ranks', { type, keys }),
    client.entity(type, 'a').watch(),
    ...queries.map((query) => client.watchQuery(type, query)),
  ]
  for (const watch of watches) watch.subscribe(() => {})
  await Promise.all(watches.map((watch) => watch.caughtUp()))
  return async () =>
    await expect
      .poll(() => watches.map(({ state }) => state.value))
      .toMatchObject([model.ranks, model.ranks[0] ?? 0, ...queries.map((query) => model.resultOf(query))])
}

test.skipIf(previous === undefined).for(['disks', 'PostgreSQL'])('on %s', async (store, { skip }) => {
  skip(store === 'PostgreSQL' && postgresBin() === undefined)
  await using server = store === 'PostgreSQL' ? await startPostgres() : undefined
  await using cluster = new MixedCluster(server?.url, join(import.meta.dirname, 'cards-app.ts'))
  await cluster.start('a', previous)
  for (const name of ['b', 'c']) await cluster.start(name, 'current')
  using a = cluster.connect('a')
  using b = cluster.connect('b')
  using c = cluster.connect('c')
  const models = ['card', 'logged'].map((type) => new CardModel(type, 3))
  const watched = await Promise.all(
    models.map((model) => Promise.all([watchAll(a, model), watchAll(b, model)])),
  )
  const run = (steps) =>
    Promise.all(
      models.map((model, index) =>
        model.run([a, b, c], steps, () => Promise.all(watched[index].map((agrees) => agrees()))),
      ),
    )
  await run(20)
  for (const key of server === undefined ? [] : keys) {
    const [model] = models
    await model.check([b, c])
    const write = () => model.set(a, key, { rank: 50, tags: ['y'], text: '' })
    await withLateCommit(server.url, `card/${key}`, write, () => c.call('card ranks', { type: 'card', keys }))
    await model.check([b, c])
  }
  await cluster.stop('a')
  await cluster.start('a', 'current')
  await b.call('cluster finalize')
  await run(15)
  await cluster.stop('c', 'SIGKILL')
  for (const model of models) await model.check([a, b])
  await cluster.start('c', 'current')
  await expect(run(15)).resolves.toHaveLength(2)
})
