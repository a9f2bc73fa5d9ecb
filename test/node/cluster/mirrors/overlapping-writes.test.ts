// A local write fails while earlier records of the same entity still wait for the mirror.
import { describe, expect, test } from 'vitest'
import { refAt } from '../../../../runtime/messaging/ref.ts'
import { evented, saved, tally } from '../../../../scenarios/sim/workloads/atomic-lists.ts'
import { TestCluster } from '../../../../scenarios/testing/test-cluster.ts'

const load = [new URL('../../../../scenarios/sim/workloads/atomic-lists.ts', import.meta.url).href]
const failures = { sync: { fail: 'other', pending: 'dropped' }, write: { fail: 'full' } }

describe.each([
  ['saved/a', 0],
  ['saved/a', 1],
  ['evented/a', 0],
  ['evented/a', 1],
])('%s with %i worker threads', (path, threads) => {
  test.each(['sync', 'write'])('reports true outcomes and continues after a failed %s', async (failing) => {
    await using cluster = new TestCluster({ journal: 'disk', shape: { latencyMs: 20 } })
    const nodes = await cluster.startAll(['a', 'b', 'c'], { load, threads })
    for (const { node } of nodes) for (const definition of [evented, saved, tally]) node.entities(definition)
    await cluster.advance(5_000)
    const owner = nodes.find((one) => one.cluster.facts.shardOf(path).owner === one.cluster.member)
    const list = refAt(owner.node.runtime.host, path)
    const append = (value) =>
      list.ask('append', value).then(
        () => 'stored',
        (fault) => (fault.outcome === 'unknown' ? 'unknown' : 'refused'),
      )
    await cluster.through(append(0))
    await cluster.advance(1_000)

    const first = append(1)
    await cluster.advance(5)
    const disk = cluster.diskOf(owner.name)
    disk.hook = ({ op, path: file }) => {
      if (op !== failing || !file.includes('journal/log/')) return undefined
      disk.hook = undefined
      return failures[failing]
    }
    const second = append(2)
    await cluster.advance(5)
    const third = append(3)

    const outcomes = await cluster.through(Promise.all([first, second, third]))
    const values = await cluster.through(list.ask('read', undefined, { retry: true }))
    expect({ outcomes: outcomes.slice(0, 2), values }).toEqual({
      outcomes: ['stored', failing === 'sync' ? 'unknown' : 'refused'],
      values: outcomes[2] === 'stored' ? [0, 1, 3] : [0, 1],
    })
    await cluster.advance(5_000)
    expect(await cluster.through(append(4))).toBe('stored')
    await cluster.kill(owner.name)
    const survivor = refAt(cluster.running[0].node.runtime.host, path)
    expect(await cluster.through(survivor.ask('read', undefined, { retry: true }))).toEqual([...values, 4])
  })
})
