// Releases on a real PostgreSQL server, in real time.
import { setTimeout as sleep } from 'node:timers/promises'
import { describe, expect, test } from 'vitest'
import { defineApp, defineEntity, startNode } from 'troupe'
import { secret } from '../../node/stores/postgres/servers.ts'
import { postgresBin, startPostgres } from '../../support/postgres.ts'
import { playBadRelease } from './bad-release.ts'
import { playReleases } from './release-chain.ts'

const start = (url: string, app) => startNode({ store: { url, secret }, threads: 0, apps: [app] })

function storeAt(url: string) {
  let node
  return {
    names: ['a'],
    nodes: () => [node],
    through: (work) => work,
    advance: sleep,
    async deploy(app) {
      await node?.stop()
      node = await start(url, app)
    },
    [Symbol.asyncDispose]: async () => await node?.stop(),
  }
}

describe.skipIf(postgresBin() === undefined)('PostgreSQL', () => {
  test.each([
    ['a chain of releases', 1, playReleases],
    ['a chain of releases', 2, playReleases],
    ['a bad release', 3, playBadRelease],
  ])('%s, seed %i', async (_, seed, play) => {
    await using server = await startPostgres()
    await using store = storeAt(server.url)
    await play(store, seed)
  })

  test.each([{}, { indexVersion: 1 }])(
    'a rolling release with %o answers exact queries throughout',
    async (options) => {
      const [before, after] = [1, 2].map((version): any =>
        defineEntity('post', {
          ...options,
          version,
          upgrade: (old: any) => old,
          state: () => ({ likes: 0 }),
          index: (state) => state,
          on: { like: ({ state }) => ++state.likes },
        }),
      )
      const count = async (node, post, likes) =>
        (await node.query(post, { where: { likes }, count: true, limit: 0, allowIncomplete: false })).total
      const like = (node, post) =>
        Promise.all(
          Array.from({ length: 300 }, (_, key) =>
            node.entity(post, `k${key}`).ask('like', undefined, { retry: true }),
          ),
        )
      await using server = await startPostgres()
      await using first = await start(server.url, defineApp({ name: 'blog', entities: [before] }))
      await like(first, before)
      expect(await count(first, before, 1)).toBe(300)
      await using old = await start(server.url, defineApp({ name: 'blog', entities: [before] }))
      await using upgraded = await start(server.url, defineApp({ name: 'blog', entities: [after] }))
      expect(await upgraded.queries.backlogs()).toMatchObject([{ waiting: 0 }])
      await first.stop()
      await like(upgraded, after)
      expect([await count(old, before, 2), await count(upgraded, after, 2)]).toEqual([300, 300])
    },
  )
})
