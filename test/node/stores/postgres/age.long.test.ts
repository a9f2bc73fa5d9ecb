// Deleted entities, large bursts and an expired authority on a real PostgreSQL server.
import { writeFileSync } from 'node:fs'
import { describe, expect, onTestFinished, test, vi } from 'vitest'
import { openDatabase } from '../../../../node/stores/postgres/schema.ts'
import { openClusterKeys } from '../../../../node/stores/postgres/cluster-keys.ts'
import { startNode } from '../../../../index.ts'
import { authorityLifeMsDefault } from '../../../../node/cluster/trust/authority.ts'
import { postgresBin, startPostgres } from '../../../support/postgres.ts'
import { runCli, serveInProcess } from '../../../support/serve.ts'
import { temporaryFolder } from '../../../actors/ledger/support.ts'
import { cart } from '../../features/projections/cart.ts'
import { page } from '../../journal/large-page.ts'
import { secret } from './servers.ts'

async function createAuthority(url, leftMs) {
  const database = await openDatabase(url)
  const date = vi.spyOn(Date, 'now').mockReturnValue(Date.now() + leftMs - authorityLifeMsDefault)
  onTestFinished(() => date.mockRestore())
  await database.query('delete from troupe.keys')
  await openClusterKeys(database, secret)
  date.mockRestore()
  await database.close()
}

describe.skipIf(postgresBin() === undefined)('on PostgreSQL', () => {
  test("a cluster's projection resumes without a cursor for each actor", async () => {
    await using server = await startPostgres({ fsync: 'off' })
    for (const round of [1, 2]) {
      await using node = await startNode({ store: { url: server.url, secret } })
      const on = { added: (state) => void state.added++, $forgotten: (state) => void state.closed++ }
      const projection = await node.project({
        name: 'totals',
        scope: 'cluster',
        state: () => ({ added: 0, closed: 0 }),
        on,
      })
      for (const name of ['add', 'close']) {
        await Promise.all(Array.from({ length: 50 }, (_, key) => node.entity(cart, `k${key}`).ask(name, '')))
        await projection.reached()
      }
      expect(projection.state).toEqual({ added: 50 * round, closed: 50 * round })
    }
    const [{ bytes }] = await server.query(
      `select max(length(body)) as bytes from troupe.records where id = '$projection/totals'`,
    )
    expect(bytes).toBeLessThan(200)
  })

  test.each([1, 60])('a burst to %i large entities waits for the database', async (entities) => {
    await using server = await startPostgres()
    await using node = await startNode({ store: { url: server.url, secret } })
    const numbers = Array.from({ length: 120 }, (_, number) => number)
    const edits = numbers.map((number) =>
      node.entity(page, `k${number % entities}`).ask('edit', 1_000_000, { timeoutMs: 60_000 }),
    )
    expect(await Promise.all(edits)).toEqual(numbers.map((number) => Math.floor(number / entities) + 1))
  })

  test("the authority's end is announced, and an expired one is replaced with all data", async () => {
    await using server = await startPostgres({ fsync: 'off' })
    const store = { url: server.url, secret }
    await createAuthority(store.url, 7 * 86_400_000)
    {
      await using served = await serveInProcess({ store })
      served.node.entities(page)
      await served.node.entity(page, 'a').ask('edit', 1)
      const metrics = await (await served.fetch('/metrics')).text()
      expect(/troupe_next_expiry_seconds\{.*authority.*\} (\d+)/.exec(metrics)[1] / 86_400).toBeCloseTo(7, 1)
      const { stdout } = await runCli(['doctor', '--url', served.url], {
        env: { TROUPE_TOKEN: served.token },
      })
      expect(stdout).toContain('authority expires in 7.0 days')
    }
    await createAuthority(store.url, -86_400_000)
    await expect(startNode({ store })).rejects.toMatchObject({
      hint: expect.stringContaining('rotate-secret'),
    })
    const file = `${temporaryFolder()}/secret`
    writeFileSync(file, `${secret} again`, { mode: 0o600 })
    const env = { TROUPE_STORE: store.url, TROUPE_CLUSTER_SECRET: secret }
    expect(await runCli(['store', 'rotate-secret', file], { env })).toMatchObject({ code: 0 })
    await using node = await startNode({ store: { ...store, secret: `${secret} again` } })
    expect(await node.entity(page, 'a').ask('edit', 1)).toBe(2)
  })
})
