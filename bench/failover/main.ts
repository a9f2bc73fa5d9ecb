// Measures how failover time depends on the number of durable entities, on three real nodes.
import { setTimeout as sleep } from 'node:timers/promises'
import { inSyncMembers, shardKey } from '../../runtime/cluster/state/replicas/replica-set.ts'
import { invariant } from '../../runtime/base/invariant.ts'
import { list } from '../../scenarios/stories/restart/list.ts'
import { LocalEnvironment } from '../../scenarios/stage/local-environment.ts'
import type { Node } from '../../node/node.ts'
import type { Report, Workloads } from '../standalone.ts'

/** Entities that must accept a write before the failover counts as complete; they cover most shards. */
const sampleSize = 500
const concurrency = 512
const patienceMs = 600_000

export const workloads: Workloads = {
  async entities(report) {
    const small = await measure(1_000, report)
    const large = await measure(100_000, report)
    report({ peer: 'troupe', metric: 'ratio', value: large / small, unit: 'x' })
  },
}

/** @returns the time from `kill -9` until every sampled entity has acknowledged a write */
async function measure(count: number, report: Report): Promise<number> {
  await using environment = await LocalEnvironment.open({
    count: 2,
    kinds: {},
    threads: 0,
    load: [new URL('../../scenarios/stories/restart/list.ts', import.meta.url).href],
    isDurable: true,
    signal: new AbortController().signal,
    seed: 0,
  })
  const { node } = environment
  const startMs = performance.now()
  await populate(node, count)
  await awaitReplicated(node)
  report({ peer: 'troupe', metric: `populate-${count}`, value: performance.now() - startMs, unit: 'ms' })
  const sample = Array.from({ length: sampleSize }, (_, index) => (index * count) / sampleSize)
  const killedMs = performance.now()
  await environment.kill('n2')
  await Promise.all(sample.map((key) => append(node, key, -1)))
  const failoverMs = performance.now() - killedMs
  report({ peer: 'troupe', metric: `failover-${count}`, value: failoverMs, unit: 'ms' })
  await awaitReplicated(node)
  report({ peer: 'troupe', metric: `replicated-${count}`, value: performance.now() - killedMs, unit: 'ms' })
  for (const key of sample) {
    const values = await node.entity(list, `k${key}`).ask('read', undefined, { timeoutMs: patienceMs })
    invariant(values.includes(key) && values.includes(-1), 'An acknowledged write was lost')
  }
  return failoverMs
}

async function populate(node: Node, count: number): Promise<void> {
  let next = 0
  const writers = Array.from({ length: concurrency }, async () => {
    for (let key = next++; key < count; key = next++) await append(node, key, key)
  })
  await Promise.all(writers)
}

/** Retries until the write is acknowledged. */
async function append(node: Node, key: number, value: number): Promise<void> {
  const deadlineMs = performance.now() + patienceMs
  for (;;) {
    try {
      await node.entity(list, `k${key}`).ask('append', value, { timeoutMs: 10_000 })
      return
    } catch (fault) {
      if (performance.now() > deadlineMs) throw fault
      await sleep(50)
    }
  }
}

/** Waits until the shards are balanced and each has two live in-sync replicas. */
async function awaitReplicated({ cluster }: Node): Promise<void> {
  invariant(cluster !== undefined, 'The benchmark node is not in a cluster')
  const deadlineMs = performance.now() + patienceMs
  const copiesOf = (shard: number): number =>
    inSyncMembers(cluster.facts, cluster.facts.replicas(shardKey(shard))).length
  while (
    cluster.facts
      .shards()
      .some(({ shard, from, target }) => from !== 0 || target !== undefined || copiesOf(shard) < 2)
  ) {
    invariant(performance.now() < deadlineMs, 'The cluster did not settle')
    await sleep(50)
  }
}
