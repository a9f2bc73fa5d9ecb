// Folders and an export written by version 0.1.0 (commit 2ccfbac) open with all their data. See make-fixture.ts.
import { mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { dirname } from 'node:path'
import { brotliDecompressSync } from 'node:zlib'
import { expect, test, vi } from 'vitest'
import { NodeProcess } from '../node/cluster/recovery/node-process.ts'
import { eventually, ProcessCluster } from '../node/cluster/recovery/process-cluster.ts'

vi.setConfig({ testTimeout: 300_000 })

function unpack(part: 'single' | 'cluster') {
  const fixture = JSON.parse(
    brotliDecompressSync(readFileSync(`${import.meta.dirname}/0.1.0.json.br`)).toString(),
  )
  const cluster = new ProcessCluster()
  for (const [path, hex] of Object.entries<string>(fixture.files)) {
    mkdirSync(dirname(cluster.at(path)), { recursive: true, mode: 0o700 })
    writeFileSync(cluster.at(path), Buffer.from(hex, 'hex'), { mode: 0o600 })
  }
  cluster.acknowledged = new Map(Object.entries(fixture[part]))
  return cluster
}

test.each(['journal', 'export'])("a single node's %s has every root and entity", async (source) => {
  await using cluster = unpack('single')
  if (source === 'export') {
    rmSync(cluster.at('single/journal'), { recursive: true })
    await cluster.cli('journal import single/journal single/export.ndjson')
  }
  const node = new NodeProcess({ name: 'single', journal: cluster.at('single/journal') })
  cluster.nodes.set('single', node)
  await node.call('spawn', 'root')
  expect(cluster.acknowledged.size).toBe(21)
  await cluster.expectNoLoss('single')
})

test('a killed cluster with expired certificates starts with every root and entity', async () => {
  await using cluster = unpack('cluster')
  await cluster.startAll('a', 'b', 'c')
  expect(cluster.acknowledged.size).toBe(23)
  await cluster.expectNoLoss('b')
  await eventually(() => expect(cluster.hasAuthority('b') && cluster.hasAuthority('c')).toBe(true))
  await cluster.kill('a', 'b', 'c')
  await cluster.startAll('a', 'b', 'c')
  await cluster.expectNoLoss('c')
})

test('a founder that was never started still founds its cluster', async () => {
  await using cluster = unpack('cluster')
  await cluster.start('unstarted')
  expect(await cluster.nodes.get('unstarted')!.call('status')).toMatchObject({
    voters: 1,
    members: ['unstarted'],
  })
})
