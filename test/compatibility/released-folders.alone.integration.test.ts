// Folders and an export written by each release open with all their data. See make-fixture.ts.
import { rmSync } from 'node:fs'
import { describe, expect, test, vi } from 'vitest'
import { NodeProcess } from '../node/cluster/recovery/node-process.ts'
import { eventually, ProcessCluster } from '../node/cluster/recovery/process-cluster.ts'
import { variations } from '../support/variations.ts'
import { loadFixture, unpackFiles } from './fixture-files.ts'

vi.setConfig({ testTimeout: 300_000 })

function unpack(release: string, part: 'single' | 'cluster') {
  const fixture = loadFixture(`${release}.json.br`)
  const cluster = new ProcessCluster()
  unpackFiles(fixture.files, cluster.folder)
  cluster.acknowledged = new Map(Object.entries(fixture[part]))
  return cluster
}

const releases = [
  '2ccfbac',
  'ae06ed8',
  '6582be52',
  'cea627fa',
  '5cc15380',
  'b5fe44e1',
  '70f0c378',
  '252c4515',
  'c106c6e4-pinned',
  'c106c6e4',
  '7a56f662',
]

describe.each(releases)('commit %s', (release) => {
  test.each(['journal', 'export'])("a single node's %s has every root and entity", async (source) => {
    await using cluster = unpack(release, 'single')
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

  test('a founder that was never started still founds its cluster', async () => {
    await using cluster = unpack(release, 'cluster')
    await cluster.start('unstarted')
    expect(await cluster.nodes.get('unstarted')!.call('status')).toMatchObject({
      voters: 1,
      members: ['unstarted'],
    })
  })
})

test.each(variations(releases))(
  'a killed cluster of commit %s with expired certificates starts with every root and entity, and takes a transaction and a drain',
  async (release) => {
    await using cluster = unpack(release, 'cluster')
    await cluster.startAll('a', 'b', 'c')
    expect(cluster.acknowledged.size).toBe(23)
    await cluster.expectNoLoss('b')
    await eventually(() => expect(cluster.hasAuthority('b') && cluster.hasAuthority('c')).toBe(true))
    await cluster.kill('a', 'b', 'c')
    await cluster.startAll('a', 'b', 'c')
    await cluster.expectNoLoss('c')
    const a = cluster.nodes.get('a')!
    expect(await a.call('level')).toBe(10)
    expect(await a.call('transfer')).toEqual([-5, 5])
    expect(await a.call('drain', 'c')).toBe('draining')
    expect(await a.call('transfer')).toEqual([-10, 10])
    await cluster.expectNoLoss('a')
  },
)
