// `troupe store`: migrating an embedded node or cluster, and changing the secret.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { startNode } from 'troupe'
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest'
import { LocalTrust, passphraseFileIn } from '../../../../node/cluster/local/local-trust.ts'
import { SystemClock } from '../../../../node/platform/system/system-clock.ts'
import { migrateToStore } from '../../../../node/stores/postgres/store-transfer/migrate.ts'
import { postgresBin, startPostgres } from '../../../support/postgres.ts'
import { runCli, serveInProcess } from '../../../support/serve.ts'
import { app, list, rootList } from './lists-app.ts'
import { eventually, freshUrl, secret } from './servers.ts'
import type { Node } from 'troupe'
import type { PostgresServer } from '../../../support/postgres.ts'

const patient = { timeoutMs: 60_000 }

function scratchFolder() {
  const folder = mkdtempSync(join(tmpdir(), 'troupe-migration-'))
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }))
  return folder
}

async function countEvents(node: Node) {
  await using projection = await node.project({
    name: 'count',
    state: () => ({ count: 0 }),
    on: { added: (state) => void state.count++ },
  })
  await projection.reached()
  return projection.state.count
}

describe.skipIf(postgresBin() === undefined)('migration to PostgreSQL', () => {
  let server: PostgresServer
  beforeAll(async () => void (server = await startPostgres({ fsync: 'off' })))
  afterAll(() => server.stop())

  test('keeps the records, timers, projections and tokens of a service, also under a new secret', async () => {
    const data = scratchFolder()
    const options = { folders: [data], url: freshUrl(server), secret }
    await using old = await serveInProcess({ apps: [app], data })
    const { token } = await old.call('token create', { name: 'test', role: ['admin'], service: true })
    await old.node.entity(list, 'ä/1').ask('add', 'first', patient)
    await old.node.entity(list, 'later').ask('addAfter', 3_600_000, patient)
    expect(await countEvents(old.node)).toBe(1)
    await expect(migrateToStore(options)).rejects.toMatchObject({ code: 'folder-locked' })
    await old.stop()

    const cancel = new AbortController()
    const cancelled = migrateToStore({ ...options, signal: cancel.signal, progress: () => cancel.abort() })
    await expect(cancelled).rejects.toMatchObject({ code: 'command-cancelled' })
    const env = { TROUPE_STORE: options.url, TROUPE_CLUSTER_SECRET: secret }
    expect(await runCli(['store', 'migrate', '--from', data], { env })).toMatchObject({
      code: 0,
      stdout: expect.stringContaining('copied and verified local'),
    })
    await expect(migrateToStore(options)).rejects.toThrow('already holds a cluster')
    writeFileSync(join(data, 'secret'), `\uFEFFnew ${secret}\r\n`)
    expect(await runCli(['store', 'rotate-secret', join(data, 'secret')], { env })).toMatchObject({ code: 0 })

    await using next = await serveInProcess({
      apps: [app],
      store: { url: options.url, secret: `new ${secret}` },
    })
    expect(await next.node.entity(list, 'ä/1').ask('add', 'second', patient)).toBe(1)
    expect(await countEvents(next.node)).toBe(2)
    const { actors } = await next.call('journal ls', { glob: 'list/later' }, token)
    expect(Date.parse(actors[0].wake)).toBeGreaterThan(Date.now())
  })

  test('takes the newest copies of a cluster, restarts its roots, and refuses a stale subset', async () => {
    const root = scratchFolder()
    const trust = await LocalTrust.open(root, new SystemClock())
    const nodes: Node[] = []
    await using running = new AsyncDisposableStack()
    for (const name of ['a', 'b', 'c']) {
      await (name === 'a' ? trust.found(name) : trust.join(name, 'a'))
      const seeds = name === 'a' ? [] : await trust.addresses('a')
      const cluster = { folder: join(root, name), passphraseFile: passphraseFileIn(root), seeds }
      nodes.push(running.use(await startNode({ name, apps: [app], data: cluster.folder, cluster })))
    }
    await nodes[2]!.spawn(rootList, 'spawned')
    const paths = ['shared', 'spawned', ...Array.from({ length: 20 }, (_, index) => `list/${index}`)]
    const askAll = (node: Node, message: string, item?: string) =>
      Promise.all(paths.map((path) => eventually(() => node.lookup(path).ask(message, item, patient))))
    await askAll(nodes[0]!, 'add', 'first')
    await nodes[2]!.stop()
    await askAll(nodes[0]!, 'add', 'second')
    const expected = await askAll(nodes[0]!, 'items')
    await running.disposeAsync()

    const url = freshUrl(server)
    const migrate = (...names: string[]) =>
      migrateToStore({ folders: names.map((name) => join(root, name)), url, secret })
    for (const subset of [['c'], ['a/journal', 'b/journal'], ['missing'], []])
      await expect(migrate(...subset)).rejects.toMatchObject({ code: 'migration-refused' })
    expect(await migrate('c', 'a', 'b')).toMatchObject({ actors: paths.length, roots: 2 })
    await using next = await startNode({ apps: [app], store: { url, secret } })
    expect(await askAll(next, 'items')).toEqual(expected)
  })
})
