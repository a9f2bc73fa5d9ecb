// replay: streams an actor's events with the state after each.
import { isDeepStrictEqual } from 'node:util'
import { stateRecords } from './state-records.ts'
import { appliedTo, commitOf, Replay } from '../../../../runtime/durable/state/replay.ts'
import { escapeText } from '../../../../runtime/faults/escape.ts'
import { journalAccess } from './journal-access.ts'
import { dateText } from '../../framework/date-text.ts'
import { recordUnknown, seqBounds } from './show.ts'
import { count, definition, option, path } from '../../framework/parameters.ts'
import { replayTarget } from './historical-state.ts'
import { defineCommand } from '../../framework/define.ts'
import { revertedEvent } from '../../../../runtime/protocol/system-messages.ts'
import { shown } from './record-view.ts'
import type { Plain } from '../../../platform/json/plain.ts'
import type { ThreadContext, CommandContext } from '../../framework/context.ts'
import type { Command } from '../../framework/define.ts'

export interface ReplayInput {
  readonly actor: string
  readonly from: number | undefined
  readonly to: number | undefined
  readonly definition: string | undefined
}

/** An event or a state record. */
export interface ReplayStep {
  readonly seq: number
  readonly at: string
  /** The message that has changed an entity, and its caller. Left out if the record does not name them. */
  readonly message?: string
  readonly caller?: string | null
  /** Null for a state record. */
  readonly event: string | null
  readonly payload?: Plain
  /** After it; left out if there is none. */
  readonly state?: Plain
}

export const replay: Command<ReplayInput, ReplayStep> = defineCommand({
  name: 'replay',
  summary: "Replay an actor's journal events and show the state after each.",
  details:
    'Rebuilds a copy of the state with the currently loaded code. The actor is not affected and need not be running.',
  risk: 'medium',
  role: 'view',
  answers: 'stream',
  parameters: {
    actor: path('actor path'),
    from: option(count('first sequence number', seqBounds)),
    to: option(count('last sequence number', seqBounds)),
    definition: option(definition("the actor's definition, if it is not running")),
  },
  examples: ['replay bank/ada', 'replay bank/ada --from 100 --to 120'],
  subject: ({ actor }) => actor,
  view: async () => (await import('./replay.view.ts')).replay,
  run: (input, { node, ...context }) => replaySteps(node, input, context),
})

export async function* replaySteps(
  local: ThreadContext,
  { actor, from = 1, to = Infinity, definition: name }: ReplayInput,
  { signal }: CommandContext,
): AsyncGenerator<ReplayStep, void, void> {
  const attempt = `replay "${escapeText(actor, 120)}"`
  const journalAdmin = journalAccess(local, attempt)
  const of = replayTarget(local, actor, name, attempt)
  const past = new Replay(of, 'start')
  let last = 0
  let lastChange: unknown
  for await (const record of stateRecords(journalAdmin, actor)) {
    if (signal.aborted) return
    if (record.seq > to) break
    const { seq, kind, atMs } = record
    const commit = commitOf(journalAdmin.codec, record)
    const before = past.written
    // The events are applied below, to show the state after each.
    past.take(record, commit.events === undefined ? commit : { ...commit, events: [] })
    if (past.hasGap || seq === last) continue
    past.check()
    last = seq
    // An idle entity repeats its last change in a whole record, which is no further step.
    const change = commit.cause && [atMs, commit.cause]
    const isSaved = (commit.state ?? commit.patch) !== undefined
    const isRepeat = kind === 'whole' && change !== undefined && isDeepStrictEqual(change, lastChange)
    if (isRepeat && isDeepStrictEqual(commit.state?.data, before?.data)) continue
    if (kind !== 'commit' || isSaved) lastChange = kind === 'commit' ? change : undefined
    const place = {
      seq,
      at: dateText(atMs),
      ...(commit.cause && { message: commit.cause[0], caller: commit.cause[1] }),
    }
    for (const event of commit.events ?? []) {
      if (event[0] !== revertedEvent) past.state = appliedTo(past.state, of, seq, event)
      if (seq >= from)
        yield {
          ...place,
          event: event[0],
          ...shown('payload', event[1]),
          ...shown('state', past.state),
        }
    }
    if (seq >= from && commit.events === undefined && (isSaved || kind !== 'commit'))
      yield { ...place, event: null, ...shown('state', past.state) }
  }
  if (last === 0) throw await recordUnknown(journalAdmin, actor, to === Infinity ? 1 : Math.max(1, to))
  if (last < from) throw await recordUnknown(journalAdmin, actor, from)
}
