// Compares timers that fall due together with asks, when each has to activate its entity.
import { mkdtempDisposable } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { defineEntity, startNode } from 'troupe'
import { until } from './rig.ts'
import type { Node } from 'troupe'
import type { Report } from '../standalone.ts'

const entities = 50_000
const asksAtOnce = 1_000
const timeoutMs = 60_000

export async function timers(report: Report): Promise<void> {
  await using folder = await mkdtempDisposable(join(tmpdir(), 'troupe-size-'))
  let renewals = 0
  const plan = defineEntity('plan', {
    state: () => ({ months: 0 }),
    on: {
      renewAt: (self, atMs: number) => self.after(atMs - self.now(), 'renew', undefined, { durable: true }),
      renew({ state }): void {
        state.months++
        renewals++
      },
    },
  })
  /** A new node has no active entities. */
  const timed = async (work: (node: Node) => Promise<unknown>): Promise<number> => {
    await using node = await startNode({ journal: folder.path })
    const beganMs = performance.now()
    node.entities(plan)
    await work(node)
    return performance.now() - beganMs
  }
  const renewAll = (node: Node): Promise<unknown> =>
    forEachKey((key) => node.entity(plan, key).ask('renew', undefined, { timeoutMs }))

  await timed(renewAll)
  const asksMs = await timed(renewAll)
  const dueMs = Date.now() + 3 * asksMs
  await timed((node) => forEachKey((key) => node.entity(plan, key).ask('renewAt', dueMs, { timeoutMs })))
  if (renewals !== 2 * entities) throw new Error('Some timers were due before the node had stopped')
  await sleep(dueMs - Date.now())
  const timersMs = await timed(() => until(async () => renewals === 3 * entities, 10))
  for (const [peer, ms] of Object.entries({ asks: asksMs, timers: timersMs }))
    report({ peer, metric: 'rate', value: (1_000 * entities) / ms, unit: 'a second' })
}

function forEachKey(ask: (key: string) => Promise<unknown>): Promise<unknown> {
  const lanes = Array.from({ length: asksAtOnce }, async (_, lane) => {
    for (let number = lane; number < entities; number += asksAtOnce) await ask(`k${number}`)
  })
  return Promise.all(lanes)
}
