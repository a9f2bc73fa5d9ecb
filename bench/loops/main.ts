// The rate of healthy entities beside 100 looping timers of their own type, after the first stall. SECONDS sets each window.
import { mkdtempDisposableSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { startNode } from 'troupe'
import { plan } from './plans.ts'
import type { Node } from 'troupe'
import type { Workloads } from '../standalone.ts'

const seconds = Number(process.env['SECONDS'] ?? 30)
const [callers, loops] = [32, 100]

export const workloads: Workloads = {
  async timers(report) {
    using folder = mkdtempDisposableSync(join(tmpdir(), 'troupe-loops-'))
    await using node = await startNode({
      load: [join(import.meta.dirname, 'plans.ts')],
      threads: 1,
      journal: folder.path,
    })
    const before = await rateOf(node)
    await Promise.all(Array.from({ length: loops }, (_, n) => node.entity(plan, `loop ${n}`).ask('begin')))
    while (node.entityManager.stuck.count === 0) await sleep(100)
    const beside = await rateOf(node)
    report({ peer: 'troupe', metric: 'healthy rate', value: before, unit: 'asks/s' })
    report({ peer: 'troupe', metric: 'rate beside loops', value: (100 * beside) / before, unit: '%' })
    report({
      peer: 'troupe',
      metric: 'listed as stuck',
      value: node.entityManager.stuck.count,
      unit: 'timers',
    })
    report({
      peer: 'troupe',
      metric: 'shared threads lost',
      value: node.coordinator?.workerPool.replaced ?? 0,
      unit: 'threads',
    })
  },
}

/** Each window begins with a new worker, so neither has had a warm-up. */
async function rateOf(node: Node): Promise<number> {
  const endMs = performance.now() + 1_000 * seconds
  let count = 0
  const call = async (key: string): Promise<void> => {
    for (; performance.now() < endMs; count++)
      await node.entity(plan, key).ask('add', undefined, { timeoutMs: 60_000 })
  }
  await Promise.all(Array.from({ length: callers }, (_, n) => call(`healthy ${n}`)))
  return count / seconds
}
