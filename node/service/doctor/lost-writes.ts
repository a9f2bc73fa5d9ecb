// Records in the cluster state that PostgreSQL has lost writes, so that `doctor` reports it until it is acknowledged.
import { defineCommand } from '../../apps/app-command.ts'
import type { ClusterFacts } from '../../../runtime/cluster/state/cluster-facts.ts'
import type { Journal } from '../../../runtime/contracts/journal.ts'
import type { Fault } from '../../../runtime/faults/fault.ts'
import type { AppCommand } from '../../apps/app-command.ts'
import type { Node } from '../../node.ts'
import type { Finding } from './finding.ts'

/** Each node that notices a loss adds a setting of its own, with `FROM/UNTIL` in ISO 8601, so that none overwrites another. */
const keyPrefix = 'lost-writes-v1.'
const recordsAtOnce = 256

/** @param node a node that has rejoined @param loss the `store-rolled-back` fault of its predecessor */
export async function recordLostWrites(node: Node, loss: Fault, noticedMs: number): Promise<void> {
  const journal = node.runtime.host.durability?.journal
  const { cluster } = node
  if (journal === undefined || cluster === undefined) return
  const { intactAtMs = noticedMs } = Object(loss.details) as { intactAtMs?: number }
  const times = [await lastWriteMs(journal, intactAtMs), noticedMs]
  await cluster.councilClient.proposals.order({
    type: 'set',
    key: `${keyPrefix}${cluster.member}`,
    value: times.map((ms) => new Date(ms).toISOString()).join('/'),
  })
}

/** The time of the newest surviving record up to `untilMs`. Later ones may have been written after the loss. */
async function lastWriteMs(journal: Journal, untilMs: number): Promise<number> {
  await journal.refreshTip?.()
  for (let end = journal.tip; end > 1; end -= recordsAtOnce) {
    const { records } = await journal.feed(Math.max(1, end - recordsAtOnce), { countMax: recordsAtOnce })
    const last = records.findLast(({ atMs }) => atMs <= untilMs)
    if (last !== undefined) return last.atMs
  }
  return 0
}

function lossesIn(facts: ClusterFacts | undefined): (readonly [key: string, period: string])[] {
  return [...(facts?.settings() ?? [])].filter(([key]) => key.startsWith(keyPrefix))
}

export function lostWriteFindings(facts: ClusterFacts | undefined): Finding[] {
  const times = lossesIn(facts)
    .flatMap(([, period]) => period.split('/'))
    .toSorted()
  if (times.length === 0) return []
  return [
    {
      check: 'lost writes',
      level: 'problem',
      message: `PostgreSQL was rolled back and lost acknowledged writes made between ${times[0]} and ${times.at(-1)}`,
      hint: `Erased data may be back: repeat all erasures since ${times[0]}, then run "service acknowledge-loss".`,
    },
  ]
}

export const acknowledgeLoss: AppCommand = defineCommand({
  name: 'service acknowledge-loss',
  summary: 'Stop reporting the writes that PostgreSQL lost. Repeat the erasures of that period first.',
  role: 'admin',
  risk: 'medium',
  async run(_, { node: { cluster } }) {
    await cluster?.councilClient.council.read()
    const losses = lossesIn(cluster?.facts)
    for (const [key] of losses) await cluster?.councilClient.proposals.order({ type: 'set', key })
    return { periods: losses.map(([, period]) => period) }
  },
  render: ({ periods }) =>
    periods.length === 0 ? 'no loss is recorded' : `acknowledged ${periods.join(', ')}`,
})
