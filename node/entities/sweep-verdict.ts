// Decides whether an entity's idle timeout has elapsed.

/** `used`: active since the last sweep. `due`: the idle timeout has elapsed. `wait`: neither. */
export type SweepVerdict = 'used' | 'due' | 'wait'

/** `isChanged` says whether the entity was active since the last sweep. */
export function sweepVerdict(look: {
  readonly isChanged: boolean
  readonly usedMs: number
  readonly nowMs: number
  readonly idleMs: number
}): SweepVerdict {
  if (look.isChanged) return 'used'
  return look.nowMs - look.usedMs >= look.idleMs ? 'due' : 'wait'
}

/** The sweep interval, which bounds how late an idle timeout is noticed. */
export function sweepPeriodMs(idleMs: number): number {
  return Math.max(1, Math.floor(idleMs / 4))
}
