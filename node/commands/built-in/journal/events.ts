// events: streams persisted events in journal order.
import { count, flag, option, repeated, text } from '../../framework/parameters.ts'
import { Fault } from '../../../../runtime/faults/fault.ts'
import { defineCommand } from '../../framework/define.ts'
import type { EventStream } from '../../../features/projections/event-stream.ts'
import type { ThreadContext } from '../../framework/context.ts'
import type { Plain } from '../../../platform/json/plain.ts'
import type { Command } from '../../framework/define.ts'

export interface EventsInput {
  readonly from: number | undefined
  readonly actor: string | undefined
  readonly tag: readonly string[]
  readonly follow: boolean
  readonly count: number | undefined
}

/** One event as data. */
export interface EventLine {
  readonly position: number
  /** Its place among the events of its record, from 0. */
  readonly index: number
  readonly at: string
  readonly actor: string
  readonly seq: number
  readonly event: string
  /** Null where there is none. */
  readonly payload: Plain
  readonly version: number
  readonly tags: readonly string[]
}

export const events: Command<EventsInput, EventLine> = defineCommand({
  name: 'events',
  summary: 'Show persisted events in journal order.',
  details:
    'In --actor, * matches within one path segment and ** matches any number of segments. ' +
    '--follow without --from shows only new events. ' +
    'An actor that was forgotten leaves the event $forgotten.',
  risk: 'medium',
  role: 'view',
  answers: 'stream',
  parameters: {
    from: option(count('start at this journal position', { min: 1, max: Number.MAX_SAFE_INTEGER })),
    actor: option(text("only actors that match this path or pattern, such as 'bank/*'")),
    tag: repeated(text('only events with this tag; repeat to match any of several')),
    follow: flag('keep streaming new events'),
    count: option(count('stop after this many events', { min: 1, max: 1_000_000 })),
  },
  examples: [
    'events',
    "events --actor 'bank/*' --tag money",
    'events --from 4711 --count 20',
    'events --follow',
  ],
  view: async () => (await import('./events.view.ts')).events,
  run: (input, { node, signal }) => lines(node, input, streamOf(node, input, signal)),
})

function streamOf(local: ThreadContext, input: EventsInput, signal: AbortSignal): EventStream {
  const { projections } = local
  if (projections === undefined) throw noJournal()
  const { actor, tag, follow: live, from = live ? 'now' : 'start' } = input
  return projections.events({
    scope: 'node',
    from,
    actor,
    live,
    signal,
    tags: tag.length === 0 ? undefined : tag,
  })
}

async function* lines(
  local: ThreadContext,
  input: EventsInput,
  stream: EventStream,
): AsyncGenerator<EventLine, void, void> {
  let left = input.count ?? Infinity
  for await (const { atMs, payload, ...event } of stream) {
    const at = new Date(atMs).toISOString()
    yield { ...event, at, payload: local.operator.plain(payload) ?? null }
    left--
    if (left === 0) return
  }
}

function noJournal(): Fault {
  return new Fault('journal-missing', 'Cannot read events: this thread has no journal', {
    hint: 'Read events from the main thread, which owns the journal.',
  })
}
