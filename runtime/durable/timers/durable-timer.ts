// Starts and cancels durable timers as part of the actor's next commit.
import { cancelTimer } from '../../handlers/actor-timer.ts'
import { checkInHandler } from '../handler-check.ts'
import { Fault } from '../../faults/fault.ts'
import { starting } from '../../cell/cell-flags.ts'
import { payloadDigest } from '../keys/digest.ts'
import { escapeText } from '../../faults/escape.ts'
import { formatLevels } from '../../contracts/format-level.ts'
import { internalKindOf, reservedKindOf } from './internal-kinds.ts'
import type { DurableTimer } from '../delivery-state.ts'
import type { CatchUp } from '../../contracts/commit.ts'
import type { Cell } from '../../cell/cell.ts'
import type { DurableContext } from '../durable-context.ts'
import type { TimerMessage, TimerSchedule } from '../../handlers/actor-timer.ts'

/** Durable timers per actor; each commit scans them all. */
export const durableTimersMax = 1_000
/** The longest delay or period of a durable timer: 100 years. */
export const durableDelayMsMax = 3_155_760_000_000

const catchUps: ReadonlySet<unknown> = new Set(['skip', 'once', 'each'])

/**
 * Starts a timer, replacing any with the same key.
 * @throws {Fault} those of `Self.after`
 */
export function startDurableTimer(
  cell: Cell,
  message: TimerMessage,
  time: TimerSchedule,
  catchUp: CatchUp = 'once',
): void {
  const attempt = `Cannot start durable timer "${message.key}" of "${cell.path}"`
  const durable = cell.extrasIfAny?.durable
  if (durable === undefined) {
    throw new Fault('actor-volatile', `${attempt}: its definition has neither events nor durable`, {
      hint: 'Leave durable out, or make the definition durable.',
    })
  }
  checkInHandler(cell, attempt)
  checkMessage(cell, attempt, message)
  checkTime(attempt, time, catchUp)
  const { deliveryState } = durable
  if (deliveryState.timers.size >= durableTimersMax && !deliveryState.timers.has(message.key)) {
    throw new Fault(
      'timers-full',
      `${attempt}: it has ${deliveryState.timers.size} of ${durableTimersMax} durable timers`,
      { hint: 'Reuse a key, or handle several tasks with one timer.' },
    )
  }
  const { key, name, payload } = message
  const kept = (cell.flags & starting) === 0 ? undefined : redeclared(cell, timerOf(durable, key), name, time)
  const dueMs = kept?.dueMs ?? cell.host.clock.wall() + time.delayMs
  const isGuarded = cell.definition.isAtomic && cell.host.formatLevel() >= formatLevels.guardedTimers
  const timer = {
    key,
    name,
    payload,
    dueMs,
    periodMs: time.periodMs,
    catchUp,
    ...(isGuarded && { isGuarded }),
  }
  if (
    kept !== undefined &&
    cell.definition.isAtomic &&
    payloadDigest([kept.payload, kept.catchUp]) === payloadDigest([payload, catchUp])
  )
    return
  cell.host.durability?.codec.encode({ timers: [timer] }, `start durable timer "${key}" of "${cell.path}"`)
  if (durable.atomic === undefined) cancelTimer(cell, key)
  else durable.atomic.onCommit(() => cancelTimer(cell, key), { type: 'replace', key })
  const staged = durable.stage()
  ;(staged.timers ??= []).push(timer)
  const { heldWork } = cell.host
  if (heldWork?.holdsNew(cell) === false) heldWork.releaseTimer(cell, timer)
}

/** Troupe's own timers run no handler, except those of a room's connections. */
export function isHeldTimer(cell: Cell, timer: DurableTimer): boolean {
  return (
    cell.host.heldWork?.holdsTimer(cell, timer) === true &&
    (internalKindOf(timer) ?? 'connection') === 'connection'
  )
}

/** A timer that is stored with such a key can still be replaced. @throws {Fault} `timer-invalid` */
export function refuseReservedKey({ path, extrasIfAny }: Cell, key: unknown): void {
  if (typeof key !== 'string' || reservedKindOf(key) === undefined) return
  if (extrasIfAny?.durable?.deliveryState.timers.has(key) === true) return
  throw new Fault(
    'timer-invalid',
    `Cannot start timer "${escapeText(key, 64)}" of "${path}": Troupe reserves that key`,
    {
      hint: 'Put a word of your own in front of an id that comes from a client.',
    },
  )
}

/** Returns whether the app had such a timer. */
export function cancelDurableTimer(cell: Cell, key: string): boolean {
  const durable = cell.extrasIfAny?.durable
  const timer = durable && timerOf(durable, key)
  if (durable === undefined || timer === undefined || internalKindOf(timer) !== undefined) return false
  checkInHandler(cell, `Cannot cancel durable timer "${key}" of "${cell.path}"`)
  const staged = durable.stage()
  ;(staged.timers ??= []).push({ key })
  return true
}

/**
 * The stored timer, if a start hook only declares it again. An entity is activated because its timer is due, so a new
 * due time at each start would mean that the timer never fires.
 */
function redeclared(
  cell: Cell,
  stored: DurableTimer | undefined,
  name: string,
  { periodMs }: TimerSchedule,
): DurableTimer | undefined {
  if (stored?.name !== name || stored.periodMs !== periodMs) return undefined
  return periodMs !== undefined || stored.dueMs <= cell.host.clock.wall() ? stored : undefined
}

/** The timer after all changes that are staged or in flight. */
export function timerOf(
  { deliveryState, ahead, staged }: DurableContext,
  key: string,
): DurableTimer | undefined {
  if (ahead.length === 0 && staged === undefined) return deliveryState.timerAt(key)
  const changes = [...ahead, ...(staged === undefined ? [] : [staged])].flatMap(({ timers = [] }) => timers)
  const last = changes.findLast((change) => change.key === key)
  if (last === undefined) return deliveryState.timerAt(key)
  return last.name === undefined ? undefined : last
}

function checkMessage(cell: Cell, attempt: string, { key, name }: TimerMessage): void {
  if (typeof key !== 'string' || key === '') {
    throw new Fault('timer-invalid', `${attempt}: its key is not a non-empty string`, {
      hint: 'Pass a non-empty string as the key.',
    })
  }
  if (cell.definition.understands(name)) return
  throw new Fault('message-unknown', `${attempt}: no behaviour has a message "${name}"`, {
    hint: `Use one of: ${cell.definition.messages().join(', ')}.`,
  })
}

function checkTime(attempt: string, { delayMs, periodMs }: TimerSchedule, catchUp: unknown): void {
  const min = periodMs === undefined ? 0 : 1
  const ms = periodMs ?? delayMs
  if (typeof (ms ?? 0) !== 'number')
    throw new Fault('timer-invalid', `${attempt}: its time is not a number`, {
      hint: 'Give the time in milliseconds, such as Number(text) or date.getTime() - Date.now().',
    })
  if (!(ms >= min && ms <= durableDelayMsMax)) {
    throw new Fault(
      'timer-invalid',
      `${attempt}: ${String(ms)} is not a time of ${min} to ${durableDelayMsMax} ms`,
      { hint: 'Give the time in milliseconds.' },
    )
  }
  if (catchUps.has(catchUp)) return
  throw new Fault('timer-invalid', `${attempt}: catchUp is ${String(catchUp)}, not skip, once or each`, {
    hint: 'Set catchUp to skip, once or each.',
  })
}
