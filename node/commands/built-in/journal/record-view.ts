// Serializable view of a commit's entries, in the order they are applied.
import { plain } from '../../../platform/json/plain.ts'
import { dateText } from '../../framework/date-text.ts'
import type {
  Commit,
  JournalEvent,
  ReliableMessage,
  TimerChange,
} from '../../../../runtime/contracts/commit.ts'
import type { Plain } from '../../../platform/json/plain.ts'

/** One part; payloads are left out where there are none. */
export type RecordEntry =
  | { readonly what: 'event'; readonly name: string; readonly payload?: Plain; readonly version: number }
  | { readonly what: 'state'; readonly state?: Plain; readonly version: number }
  | { readonly what: 'patch'; readonly changes?: Plain }
  | {
      readonly what: 'timer'
      readonly key: string
      readonly name: string
      readonly payload?: Plain
      readonly due: string
      readonly periodMs: number | null
      readonly catchUp: string
    }
  | { readonly what: 'timer-ended'; readonly key: string }
  | { readonly what: 'sender'; readonly sender: string }
  | {
      readonly what: 'letter'
      readonly to: string
      readonly number: number
      readonly name: string
      readonly payload?: Plain
    }
  | { readonly what: 'arrived'; readonly to: string; readonly upTo: number }
  | { readonly what: 'handled'; readonly from: string; readonly sender: string; readonly upTo: number }
  | { readonly what: 'reply'; readonly key: string; readonly reply?: Plain }
  /** Its bytes cannot be read. */
  | { readonly what: 'unreadable'; readonly reason: string }

export function commitEntries(commit: Commit): RecordEntry[] {
  const {
    events = [],
    converted,
    state = converted,
    timers = [],
    sender,
    sent = [],
    arrived = [],
    handled = [],
    replies = [],
  } = commit
  return [
    ...events.map(eventEntry),
    ...(state === undefined
      ? []
      : [{ what: 'state', ...shown('state', state.data), version: state.version } as const]),
    ...(commit.patch === undefined
      ? []
      : [{ what: 'patch', ...shown('changes', commit.patch.changes) } as const]),
    ...timers.map(timerEntry),
    ...(sender === undefined ? [] : [{ what: 'sender', sender } as const]),
    ...sent.map(reliableMessageEntry),
    ...arrived.map(([to, upTo]): RecordEntry => ({ what: 'arrived', to, upTo })),
    ...handled.map(([from, signed, upTo]): RecordEntry => ({ what: 'handled', from, sender: signed, upTo })),
    ...replies.map(replyEntry),
  ]
}

function eventEntry([name, payload, version]: JournalEvent): RecordEntry {
  return { what: 'event', name, ...shown('payload', payload), version }
}

function reliableMessageEntry({ to, number, name, payload }: ReliableMessage): RecordEntry {
  return { what: 'letter', to, number, name, ...shown('payload', payload) }
}

function replyEntry([key, ...reply]: NonNullable<Commit['replies']>[number]): RecordEntry {
  return { what: 'reply', key, ...shown('reply', reply[0]) }
}

function timerEntry(timer: TimerChange): RecordEntry {
  const { key } = timer
  if (timer.name === undefined) return { what: 'timer-ended', key }
  const { name, payload, dueMs, periodMs = null, catchUp } = timer
  return { what: 'timer', key, name, ...shown('payload', payload), due: dateText(dueMs), periodMs, catchUp }
}

export function shown<K extends string>(key: K, value: unknown): { readonly [P in K]?: Plain } {
  const copy = plain(value)
  // TypeScript widens a computed key to string.
  return (copy === undefined ? {} : { [key]: copy }) as { readonly [P in K]?: Plain }
}
