// Checks the journal, delivery, register and supervision histories present in a run log.
import { checkAcked } from './checkers/check-acked.ts'
import { checkFence } from './checkers/check-fence.ts'
import { checkLinearizable } from './checkers/linearizability.ts'
import { checkOnceEffect } from './checkers/check-once-effect.ts'
import { checkPoison } from './checkers/check-poison.ts'
import { checkPrefix } from './checkers/check-prefix.ts'
import { checkQueue } from './checkers/check-queue.ts'
import { checkSupervision } from './checkers/check-supervision.ts'
import { checkTree } from './checkers/check-tree.ts'
import { dutyTriesDefault } from '../../runtime/durable/duty.ts'
import { lettersOf, poisonOf } from './letters-of.ts'
import { registerModel } from './checkers/linearizability-models.ts'
import { withoutCopies } from './checkers/journal-story.ts'
import type { JournalStory } from './checkers/journal-story.ts'
import type { LifeStory } from './checkers/life.ts'
import { broken, kept, missing } from './checkers/verdict.ts'
import type { AcknowledgedSeen, LettersSeen, RunLog } from './run-log.ts'
import type { Verdict } from './checkers/verdict.ts'

export type StoryVerdict = readonly [ids: string, title: string, verdict: Verdict]

export function judgeStories(log: RunLog): StoryVerdict[] {
  const journals = withoutCopies(journalsOf(log))
  const lives = livesOf(log)
  const poison = poisonOf(log)
  const boxes = log.filter((line) => line.type === 'letters')
  // Ignore attempts made after the actors' message logs were read.
  const lookedAt = log.findIndex(({ type }) => type === 'letters')
  const letters = lettersOf(boxes, poisonOf(log.slice(0, Math.max(0, lookedAt))))
  const calls = log.flatMap((line) => (line.type === 'call' ? [line] : []))
  const isWhole = log.some(({ type }) => type === 'quiet')
  const verdicts: StoryVerdict[] = []
  const say = (ids: string, title: string, all: readonly Verdict[]): void => {
    if (all.length > 0) verdicts.push([ids, title, together(all)])
  }
  say('P1 C-ACKED', 'acknowledged records are recovered', journals.map(checkAcked))
  say('P2 C-PREFIX', 'recovered records have no gaps', journals.map(checkPrefix))
  say('P5 C-FENCE', 'former owners cannot write', journals.map(checkFence))
  const acknowledged = log.filter((line) => line.type === 'acknowledged')
  if (acknowledged.length > 0)
    say('P1 C-KEPT', 'acknowledged writes survive the run', [checkKept(acknowledged, boxes, isWhole)])
  if (letters.accepted.length > 0) {
    say('D3 C-ONCE-EFFECT', 'a reliable message takes effect once', [checkOnceEffect(letters)])
    say('D3 C-QUEUE', 'reliable messages keep their order', [checkQueue(letters)])
  }
  if (poison.some(({ type }) => type === 'stumbled'))
    say('D3 C-POISON', 'poison messages are quarantined', [checkPoison(poison, dutyTriesDefault)])
  if (calls.length > 0)
    say('M1 C-LIN', 'a durable register is linearizable', [checkLinearizable(registerModel, calls)])
  say(
    'S1 C-SUP',
    'each failure has one decision',
    lives.map((story) => checkSupervision(story, false)),
  )
  say('S1 C-TREE', 'no child outlives its parent', lives.map(checkTree))
  return verdicts
}

/** @param isWhole whether the log is complete; actors are read back only at the end */
function checkKept(
  acknowledged: readonly AcknowledgedSeen[],
  boxes: readonly LettersSeen[],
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
function together(verdicts: readonly Verdict[]): Verdict {
  const breach = verdicts.find(({ holds }) => holds === false)
  const whole = verdicts.filter(({ holds }) => holds === true)
  const [first] = whole
  if (breach !== undefined || first === undefined) return breach ?? verdicts[0] ?? noVerdict
  return whole.length === 1
    ? first
    : { holds: true, reason: `${first.reason}, and in ${whole.length - 1} more histories` }
}

const noVerdict: Verdict = { holds: 'unknown', reason: 'there was no history' }

function journalsOf(log: RunLog): JournalStory[] {
  const lines = log.flatMap((line) => (line.type === 'journal' ? [line] : []))
  return [...Map.groupBy(lines, ({ journal }) => journal).values()].map((own) =>
    own.map(({ event }) => event),
  )
}

function livesOf(log: RunLog): LifeStory[] {
  const lines = log.flatMap((line) => (line.type === 'life' ? [line] : []))
  return [...Map.groupBy(lines, ({ place }) => place).values()].map((own) => own.map(({ event }) => event))
}
