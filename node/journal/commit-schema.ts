// Validates a decoded array and converts it to a commit.
import type {
  CatchUp,
  Commit,
  JournalEvent,
  ReliableMessage,
  StatePatch,
  TimerChange,
} from '../../runtime/contracts/commit.ts'

const fieldCount = 11
/** The version of a patch's entries. */
export const patchFormat = 1
/** The version of the list that follows a state with shared objects. It fixes how the objects are numbered. */
export const sharedObjectsFormat = 1

type Row = readonly unknown[]

/** @throws {Error} describing the first violation */
export function parseCommit(row: Row): Commit {
  check(row.length <= fieldCount, `it has ${row.length} fields, there are ${fieldCount}`)
  const [events, state, timers, sender, sent, arrived, handled, replies, converted, cause, patch] = row
  return {
    ...(isGiven(events) && { events: rowsOf(events, 'events').map(eventOf) }),
    ...(isGiven(state) && { state: stateOf(rowOf(state, 'the state')) }),
    ...(isGiven(timers) && { timers: rowsOf(timers, 'timers').map(timerOf) }),
    ...(isGiven(sender) && { sender: textOf(sender, 'the sender') }),
    ...(isGiven(sent) && { sent: rowsOf(sent, 'letters').map(letterOf) }),
    ...(isGiven(arrived) && { arrived: rowsOf(arrived, 'acknowledgements').map(arrivedOf) }),
    ...(isGiven(handled) && { handled: rowsOf(handled, 'receipts').map(handledOf) }),
    ...(isGiven(replies) && { replies: rowsOf(replies, 'replies').map(replyOf) }),
    ...(isGiven(converted) && { converted: stateOf(rowOf(converted, 'the converted state')) }),
    ...(isGiven(cause) && { cause: causeOf(rowOf(cause, 'the cause')) }),
    ...(isGiven(patch) && { patch: patchOf(rowOf(patch, 'the patch')) }),
  }
}

/** Its changes are checked when they are applied. */
function patchOf([format, changes, removed]: Row): StatePatch {
  check(
    format === patchFormat,
    `its patch does not have format ${patchFormat}, which this version of Troupe reads`,
  )
  return {
    changes: rowsOf(changes, 'changes') as unknown as StatePatch['changes'],
    ...(isGiven(removed) && {
      removed: rowOf(removed, 'removed fields').map((one) => textOf(one, 'a field')),
    }),
  }
}

function causeOf([message, caller]: Row): NonNullable<Commit['cause']> {
  return [textOf(message, 'the message of a cause'), caller === null ? null : textOf(caller, 'a caller')]
}

function eventOf(row: Row): JournalEvent {
  check(
    row.length === 3 || (Array.isArray(row[3]) && row.length === 4),
    'an event has a name, a payload and a version',
  )
  const event = [
    textOf(row[0], 'the name of an event'),
    row[1],
    countOf(row[2], 'the version of an event'),
  ] as const
  return row.length === 3 ? event : [...event, rowsOf(row[3], 'shared objects').map(sharedOf)]
}

function stateOf(row: Row): NonNullable<Commit['state']> {
  check(row.length >= 2 && row.length <= 5, 'a state has a version and its data')
  const format = countOf(row[3] ?? sharedObjectsFormat, 'the format of shared objects')
  check(
    format === sharedObjectsFormat,
    `its shared objects have format ${format}, and this version of Troupe reads format ${sharedObjectsFormat}`,
  )
  const state = { version: countOf(row[0], 'the version of the state'), data: row[1] }
  if (row.length === 2) return state
  const shared = rowsOf(row[2], 'shared objects').map(sharedOf)
  if (row.length < 5) return { ...state, shared }
  return {
    ...state,
    shared,
    removed: rowOf(row[4], 'removed fields').map((field) => textOf(field, 'a field')),
  }
}

function sharedOf(row: Row): readonly [number, number] {
  check(row.length === 2, 'a shared object has two numbers')
  return [countOf(row[0], 'a repeated object'), countOf(row[1], 'its first occurrence')]
}

function timerOf(row: Row): TimerChange {
  const key = textOf(row[0], 'the key of a timer')
  if (row.length === 1) return { key }
  check(
    row.length === 6 || (row.length === 7 && row[6] === true),
    'a timer has a key, a name, a payload, its times and how it catches up',
  )
  const periodMs = row[4] === null ? undefined : timeOf(row[4], 'the period of a timer')
  return {
    key,
    name: textOf(row[1], 'the name of a timer'),
    payload: row[2],
    dueMs: timeOf(row[3], 'the time of a timer'),
    periodMs,
    catchUp: catchUpOf(row[5]),
    ...(row.length === 7 && { isGuarded: true as const }),
  }
}

function letterOf(row: Row): ReliableMessage {
  check(row.length === 4, 'a reliable message has a receiver, a number, a name and a payload')
  return {
    to: textOf(row[0], 'the receiver of a reliable message'),
    number: countOf(row[1], 'the number of a reliable message'),
    name: textOf(row[2], 'the name of a reliable message'),
    payload: row[3],
  }
}

function arrivedOf(row: Row): NonNullable<Commit['arrived']>[number] {
  check(row.length === 2, 'an acknowledgement has a receiver and a number')
  return [textOf(row[0], 'a receiver'), countOf(row[1], 'the number that arrived')]
}

function handledOf(row: Row): NonNullable<Commit['handled']>[number] {
  check(row.length === 3, 'a receipt has a sender, its name and a number')
  return [textOf(row[0], 'a sender'), textOf(row[1], 'the name of a sender'), countOf(row[2], 'a number')]
}

function replyOf(row: Row): NonNullable<Commit['replies']>[number] {
  check(row.length === 1 || row.length === 2, 'a reply has a key and an optional value')
  const key = textOf(row[0], 'the key of a reply')
  return row.length === 1 ? [key] : [key, row[1]]
}

function isGiven(field: unknown): boolean {
  return field !== undefined && field !== null
}

function rowsOf(value: unknown, what: string): Row[] {
  return rowOf(value, what).map((row) => rowOf(row, what))
}

function rowOf(value: unknown, what: string): Row {
  check(Array.isArray(value), `${what}: a list was expected`)
  return value
}

function textOf(value: unknown, what: string): string {
  check(typeof value === 'string', `${what} is not a string`)
  return value
}

function countOf(value: unknown, what: string): number {
  check(Number.isSafeInteger(value) && (value as number) >= 0, `${what} is not a non-negative integer`)
  return value as number
}

function timeOf(value: unknown, what: string): number {
  check(typeof value === 'number' && value >= 0 && value < Infinity, `${what} is not a valid time`)
  return value
}

function catchUpOf(value: unknown): CatchUp {
  check(value === 'skip' || value === 'once' || value === 'each', 'a timer catches up by skip, once or each')
  return value
}

function check(condition: boolean, problem: string): asserts condition {
  if (!condition) throw new Error(problem)
}
