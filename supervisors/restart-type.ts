// Decides which exits cause a restart.
import type { Exit } from '../runtime/protocol/exit.ts'
import type { RestartType } from '../runtime/definitions/supervision.ts'

/** Every restart type, for validation and for the console's completion. */
export const restartTypes: readonly RestartType[] = ['permanent', 'transient', 'temporary']

/**
 * Follows Erlang/OTP's `restart`. A superseded child never restarts, even if permanent: it runs at a newer home,
 * and at most one incarnation may be live. Do not call this for exits caused by the supervisor.
 */
export function restarts(type: RestartType, exit: Exit): boolean {
  if (exit.cause === 'superseded') return false
  switch (type) {
    case 'permanent':
      return true
    case 'transient':
      return exit.cause === 'failed' || exit.cause === 'killed'
    case 'temporary':
      return false
  }
}
