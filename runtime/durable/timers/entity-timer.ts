// Decides where an entity keeps a new timer, and whether that timer may replace another.
import { starting } from '../../cell/cell-flags.ts'
import { Fault } from '../../faults/fault.ts'
import { currentMessage } from '../../cell/current-message.ts'
import { payloadDigest } from '../keys/digest.ts'
import { timerOf } from './durable-timer.ts'
import { firingId } from '../../protocol/system-messages.ts'
import type { TimerOptions } from '../../definitions/actor.ts'
import type { Cell } from '../../cell/cell.ts'
import type { ActorTimer, TimerMessage, TimerSchedule } from '../../handlers/actor-timer.ts'
import type { CatchUp } from '../../contracts/commit.ts'

/** A timer with a shorter period stays in memory by default, because each firing of a durable timer is a write. */
const storedPeriodMs = 1_000

interface WaitingTimer extends TimerMessage {
  readonly periodMs?: number | undefined
  /** Absent for a timer in memory. */
  readonly catchUp?: CatchUp
  readonly isGuarded?: true
}

/**
 * @returns `already-stored` if a start hook only repeats a timer that a handler has stored
 * @throws {Fault} `timer-invalid` it would replace the timer of another item
 */
export function placeOfTimer(
  cell: Cell,
  message: TimerMessage,
  { periodMs }: TimerSchedule,
  { key, durable }: TimerOptions = {},
): 'journal' | 'memory' | 'already-stored' {
  const isStarting = isInStartHook(cell)
  const isDurable = durable ?? isDurableByDefault(cell, periodMs)
  const context = cell.extras.durable
  const stored = context && timerOf(context, message.key)
  if (isStarting && durable === undefined && stored?.name === message.name && stored.periodMs === periodMs)
    return 'already-stored'
  // A durable timer may take over from one that a start hook has put in memory.
  if (!isStarting && key === undefined)
    checkReplacement(
      cell,
      { ...message, periodMs },
      stored ?? (isDurable ? undefined : waitingInMemory(cell, message.key)),
    )
  if (isStarting && !isDurable && durable !== false) cell.atomic?.revival.noteTimer(message.key)
  return isDurable ? 'journal' : 'memory'
}

function isDurableByDefault(cell: Cell, periodMs: number = Infinity): boolean {
  return cell.definition.isAtomic && !isInStartHook(cell) && periodMs >= storedPeriodMs
}

export function isInStartHook(cell: Cell): boolean {
  return (cell.flags & starting) !== 0 || cell.atomic?.open?.isInStartHook === true
}

function checkReplacement(
  cell: Cell,
  { key, payload, periodMs }: WaitingTimer,
  old: WaitingTimer | undefined,
): void {
  if (old === undefined) return
  // The program that has stored such a timer may have relied on replacing it.
  const isOfEarlierRelease = old.catchUp !== undefined && old.isGuarded !== true
  if (isOfEarlierRelease && (periodMs ?? old.periodMs) !== undefined) return
  if (old.periodMs !== undefined && isOwnTick(cell, old)) return
  if (payloadDigest(old.payload) === payloadDigest(payload)) return
  throw new Fault(
    'timer-invalid',
    `Cannot start timer "${key}" of "${cell.path}": it would replace a waiting timer that has another payload. Give each timer a key`,
    {
      hint: 'Pass a key for each item and message, such as `remind ${id}`. To replace the timer on purpose, pass the same key each time.',
    },
  )
}

/** Whether the open message is a firing of this stored timer, and has not replaced it yet. */
function isOwnTick(cell: Cell, { key, payload }: WaitingTimer): boolean {
  const fired = cell.extras.durable?.deliveryState.timers.get(key)
  const isFiring = fired !== undefined && currentMessage(cell)?.origin?.receipt?.id === firingId(fired)
  return isFiring && fired.payload === payload
}

/** The timer as the open message has left it so far, unless that message is its firing. */
function waitingInMemory(cell: Cell, key: string): WaitingTimer | undefined {
  const change = cell.atomic?.open?.described?.findLast((effect) =>
    effect.type === 'timer' ? effect.message.key === key : 'key' in effect && effect.key === key,
  )
  if (change !== undefined) return change.type === 'timer' ? { ...change.message, ...change.time } : undefined
  const timer = cell.extrasIfAny?.timers?.get(key) as ActorTimer | undefined
  return timer === currentMessage(cell)?.origin ? undefined : timer?.capture(cell.host.clock.now())
}
