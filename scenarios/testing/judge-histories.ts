// Checks the journal, delivery, register and supervision histories present in a run log.
import { checkAcked } from './checkers/check-acked.ts'
import { checkFence } from './checkers/check-fence.ts'
import { checkLinearizable } from './linearizability/check-linearizable.ts'
import { checkOnceEffect } from './checkers/check-once-effect.ts'
import { checkPoison } from './checkers/check-poison.ts'
import { checkPrefix } from './checkers/check-prefix.ts'
import { checkQueue } from './checkers/check-queue.ts'
import { checkSupervision } from './checkers/check-supervision.ts'
import { checkTree } from './checkers/check-tree.ts'
import { deliveryTriesDefault } from '../../runtime/durable/reliable/delivery-receipt.ts'
import { deliveryHistoryOf, poisonOf } from './history/extract-deliveries.ts'
import { registerModel } from './linearizability/built-in-models.ts'
import { withoutReplicated } from './history/journal-history.ts'
import type { JournalHistory } from './history/journal-history.ts'
import type { LifecycleHistory } from './history/lifecycle-history.ts'
import { broken, kept, missing } from './checkers/verdict.ts'
import type { AcknowledgedLine, DeliveriesLine, RunLog } from './history/run-log.ts'
import type { Verdict } from './checkers/verdict.ts'

export type HistoryVerdict = readonly [ids: string, title: string, verdict: Verdict]

export function judgeHistories(log: RunLog): HistoryVerdict[] {
  const journals = withoutReplicated(journalsOf(log))
  const lives = lifecyclesOf(log)
  const poison = poisonOf(log)
  const boxes = log.filter((line) => line.type === 'letters')
  // Ignore attempts made after the actors' message logs were read.
  const lookedAt = log.findIndex(({ type }) => type === 'letters')
  const letters = deliveryHistoryOf(boxes, poisonOf(log.slice(0, Math.max(0, lookedAt))))
  const calls = log.flatMap((line) => (line.type === 'call' ? [line] : []))
  const isWhole = log.some(({ type }) => type === 'quiet')
  const verdicts: HistoryVerdict[] = []
  const add = (ids: string, title: string, all: readonly Verdict[]): void => {
    if (all.length > 0) verdicts.push([ids, title, combine(all)])
  }
  add('P1 C-ACKED', 'acknowledged records are recovered', journals.map(checkAcked))
  add('P2 C-PREFIX', 'recovered records have no gaps', journals.map(checkPrefix))
  add('P5 C-FENCE', 'former owners cannot write', journals.map(checkFence))
  const acknowledged = log.filter((line) => line.type === 'acknowledged')
  if (acknowledged.length > 0)
    add('P1 C-KEPT', 'acknowledged writes survive the run', [checkKept(acknowledged, boxes, isWhole)])
  if (letters.accepted.length > 0) {
    add('D3 C-ONCE-EFFECT', 'a reliable message takes effect once', [checkOnceEffect(letters)])
    add('D3 C-QUEUE', 'reliable messages keep their order', [checkQueue(letters)])
  }
  if (poison.some(({ type }) => type === 'stumbled'))
    add('D3 C-POISON', 'poison messages are quarantined', [checkPoison(poison, deliveryTriesDefault)])
  if (calls.length > 0)
    add('M1 C-LIN', 'a durable register is linearizable', [checkLinearizable(registerModel, calls)])
  add(
    'S1 C-SUP',
    'each failure has one decision',
    lives.map((history) => checkSupervision(history, false)),
  )
  add('S1 C-TREE', 'no child outlives its parent', lives.map(checkTree))
  return verdicts
}

/** @param isWhole whether the log is complete; actors are read back only at the end */
function checkKept(
  acknowledged: readonly AcknowledgedLine[],
  boxes: readonly DeliveriesLine[],
  isWhole: boolean,
): Verdict {
  if (boxes.length === 0)
    return missing(isWhole, `${acknowledged.length} acknowledgements, but none of their actors responds`)
  const safe = new Set(boxes.flatMap(({ by, sent }) => sent.map(({ id }) => `${id} ${by}`)))
  const lost = acknowledged.find(({ id, by }) => !safe.has(`${id} ${by}`))
  if (lost !== undefined) return broken(`"${lost.by}" had acknowledged ${lost.id}, but lost it`)
  return kept(acknowledged.length, 'acknowledgements')
}

/** The first violation, or a summary. */
function combine(verdicts: readonly Verdict[]): Verdict {
  const breach = verdicts.find(({ holds }) => holds === false)
  const whole = verdicts.filter(({ holds }) => holds === true)
  const [first] = whole
  if (breach !== undefined || first === undefined) return breach ?? verdicts[0] ?? noVerdict
  return whole.length === 1
    ? first
    : { holds: true, reason: `${first.reason}, and in ${whole.length - 1} more histories` }
}

const noVerdict: Verdict = { holds: 'unknown', reason: 'there was no history' }

function journalsOf(log: RunLog): JournalHistory[] {
  const lines = log.flatMap((line) => (line.type === 'journal' ? [line] : []))
  return [...Map.groupBy(lines, ({ journal }) => journal).values()].map((own) =>
    own.map(({ event }) => event),
  )
}

function lifecyclesOf(log: RunLog): LifecycleHistory[] {
  const lines = log.flatMap((line) => (line.type === 'life' ? [line] : []))
  return [...Map.groupBy(lines, ({ place }) => place).values()].map((own) => own.map(({ event }) => event))
}
