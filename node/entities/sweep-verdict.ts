// Decides whether an entity's idle timeout has elapsed.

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
