// Decides whether and when an entity can be passivated.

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
