// Decides whether and when an entity can be passivated.
import { enlisted, traced } from '../../../runtime/cell/cell-flags.ts'
import type { Cell } from '../../../runtime/cell/cell.ts'

/**
 * What prevents passivation: `busy` running, starting, stopping or suspended · `mail` queued messages or signals ·
 * `children` · `timers` non-durable timers · `stash` · `watched` · `watching` · `fresh` its first message has not
 * arrived · `unsaved` pending writes.
 */
export type PassivationBlocker = (typeof passivationBlockers)[number]

export const passivationBlockers = [
  'busy',
  'mail',
  'children',
  'timers',
  'stash',
  'watched',
  'watching',
  'fresh',
  'unsaved',
] as const

export interface PassivationInput {
  readonly isBusy: boolean
  readonly hasMail: boolean
  readonly children: number
  /** Timers that passivation would lose. */
  readonly timers: number
  readonly stashed: number
  readonly watchers: number
  readonly watching: number
  /** Messages accepted across all incarnations. */
  readonly accepted: number
  readonly isUnsaved: boolean
}

/**
 * Returns what prevents passivation, if anything. A fresh entity is eligible after a long idle time, since its
 * first message must have gone elsewhere.
 */
export function passivationBlocker(
  facts: PassivationInput,
  isLongIdle: boolean,
): PassivationBlocker | undefined {
  if (facts.isBusy) return 'busy'
  if (facts.hasMail) return 'mail'
  if (facts.children > 0) return 'children'
  if (facts.timers > 0) return 'timers'
  if (facts.stashed > 0) return 'stash'
  if (facts.watchers > 0) return 'watched'
  if (facts.watching > 0) return 'watching'
  if (facts.isUnsaved) return 'unsaved'
  return facts.accepted === 0 && !isLongIdle ? 'fresh' : undefined
}

/** @param isQuiet whether the actor has no writes in flight @param ignored flags that do not make it busy */
export function passivationInputOf(
  cell: Cell,
  isQuiet: (cell: Cell) => boolean,
  ignored: number = 0,
): PassivationInput {
  const { flags, host, mailbox, signals } = cell
  const rare = cell.extrasIfAny
  return {
    // Every other flag indicates activity.
    isBusy:
      (flags & ~(traced | enlisted | ignored)) !== 0 ||
      host.current?.to === cell ||
      host.supervision.isActing(cell),
    hasMail: !mailbox.isEmpty || signals !== undefined || (rare?.offers?.size ?? 0) > 0,
    children: cell.childCount,
    timers: rare?.timers?.size ?? 0,
    stashed: rare?.stash?.length ?? 0,
    watchers: (rare?.watchers?.size ?? 0) + Number(rare?.durable?.room?.holdsSessions === true),
    watching: (rare?.watching?.size ?? 0) + (rare?.watchingRemote?.size ?? 0),
    accepted: cell.accepted,
    isUnsaved: !isQuiet(cell),
  }
}

/** `used`: active since the last sweep. `due`: the idle timeout has elapsed. `wait`: neither. */
export type SweepDecision = 'used' | 'due' | 'wait'

/** `isChanged` says whether the entity was active since the last sweep. */
export function sweepDecision(input: {
  readonly isChanged: boolean
  readonly usedMs: number
  readonly nowMs: number
  readonly idleMs: number
}): SweepDecision {
  if (input.isChanged) return 'used'
  return input.nowMs - input.usedMs >= input.idleMs ? 'due' : 'wait'
}

/** The sweep interval, which bounds how late an idle timeout is noticed. */
export function sweepPeriodMs(idleMs: number): number {
  return Math.max(1, Math.floor(idleMs / 4))
}
