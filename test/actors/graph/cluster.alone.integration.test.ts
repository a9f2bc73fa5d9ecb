// The nodes of a cluster share one graph through their journal.
import { rmSync } from 'node:fs'
import { startNode } from 'troupe'
import { app } from 'troupe/graph'
import { expect, onTestFinished, test } from 'vitest'
import { secret } from '../../node/stores/postgres/servers.ts'
import { postgresBin, startPostgres } from '../../support/postgres.ts'
import { serveProcesses } from '../../support/serve.ts'
import { eventually, folderWith } from './support.ts'
import type { Device } from 'troupe/graph'

const ids = (nodes: { id: string }[]) => nodes.map(({ id }) => id).toSorted()

type Call = (command: string, input?: object) => Promise<any>

/** One node imports, and another edits an edge and repeats the import. */
async function importAndQuery(first: Call, second: Call) {
  const path = folderWith({
    'ports.csv': 'id,lat\nx,1.5\ny,2.5\n',
    'routes.csv': 'from,to,km\nx,y,1\ny,x,2\n',
  })
  const query = {
    match: [{ from: 'a', to: 'b', as: 'e' }],
    where: [['a.lat', '>', 1]],
    select: ['sum(e.km)'],
  }
  const km = async (call: Call) => (await call('query', { query })).rows[0]['sum(e.km)']
  expect(await first('import', { path })).toMatchObject({ added: 2, edges: 2, problems: [] })
  await eventually(() => km(second)).toBe(3)
  await second('update', {
    operations: [{ op: 'link', from: 'x', type: 'related', to: 'y', properties: { km: 7 } }],
  })
  expect(await second('import', { path })).toMatchObject({ added: 0, updated: 0, edges: 0 })
  await eventually(() => Promise.all([km(first), km(second)])).toEqual([9, 9])
}

test('three nodes keep acknowledged notes after kill -9, and the last one writes without a quorum', async () => {
  await using cluster = await serveProcesses({
    count: 3,
    apps: ['graph'],
    env: { TROUPE_THREADS: '0' },
  })
  const [n1, n2, n3] = cluster.nodes as [any, any, any]
  // Only the journal connects the nodes.
  for (const node of cluster.nodes) await node.call('graph sync', { action: 'pause' })
  await eventually(async () => (await n1.call('graph put', { id: 'a' })).isUnreplicated).toBe(undefined)
  await Promise.all([n1.kill(), n2.kill()])
  await eventually(() => n3.call('graph status')).toMatchObject({ journalProblem: expect.any(String) })
  expect(await n3.call('graph put', { id: 'b' })).toMatchObject({ changed: ['b'], isUnreplicated: true })

  rmSync(`${n1.data}/apps/graph`, { recursive: true })
  await Promise.all([n1.restart(), n2.restart()])
  for (const node of cluster.nodes)
    await eventually(async () => ids(await node.call('graph list'))).toEqual(['a', 'b'])
  await importAndQuery(
    (command, input) => n1.call(`graph ${command}`, input),
    (command, input) => n3.call(`graph ${command}`, input),
  )
})

test.skipIf(postgresBin() === undefined)('nodes on PostgreSQL need no disk', async () => {
  await using server = await startPostgres({ fsync: 'off' })
  const start = async (name: string, data = folderWith()) => {
    const store = { url: server.url, secret }
    const node = await startNode({ name, data, store, threads: 0, apps: [app] })
    onTestFinished(() => node.stop())
    const call = (command: string, input?: object) => node.apps.call<any>(`graph ${command}`, input)
    const devices: { id: string; status: string }[] = await call('devices')
    const device = devices.find(({ status }) => status === 'this device')!.id
    const graph = () => node.apps.get<unknown, { device: Device }>('graph').state.device.graph
    return { data, graph, call, device, notes: async () => ids(await call('list')), stop: () => node.stop() }
  }
  const [a, b] = [await start('a'), await start('b')]
  await Promise.all([a.call('put', { id: 'from a' }), b.call('put', { id: 'from b' })])
  for (const node of [a, b]) await eventually(node.notes).toEqual(['from a', 'from b'])
  const { hash } = await a.call('attach', { id: 'from a', file: { name: 'photo', base64: 'AAEC' } })
  await a.stop()

  // A new node takes over the device of the stopped one, which gets another when it returns with its folder.
  const c = await start('c')
  expect([c.device, await c.notes()]).toEqual([a.device, ['from a', 'from b']])
  expect([...c.graph().readFile(hash)]).toEqual([0, 1, 2])
  await c.call('put', { id: 'from c' })
  const returned = await startNode({
    name: 'a',
    data: a.data,
    store: { url: server.url, secret },
    threads: 0,
    apps: [app],
  })
  onTestFinished(() => returned.stop())
  await eventually(() => b.call('devices')).toHaveLength(3)
  await eventually(() => returned.apps.call('graph list')).toHaveLength(3)
  await expect(b.call('unpair', { name: c.device })).rejects.toMatchObject({ code: 'graph-peer-invalid' })

  await b.call('passphrase', { passphrase: 'a long passphrase' })
  await eventually(() => c.call('status')).toMatchObject({ hasPassphrase: true, nodes: 3 })
  await importAndQuery(b.call, c.call)
  for (const node of [returned, b, c]) await node.stop()
})
