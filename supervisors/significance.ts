// Automatic supervisor shutdown when significant children terminate.
import type { AutoShutdown } from '../runtime/definitions/supervision.ts'

/** Every kind of automatic shutdown, for validation and for the console's completion. */
export const autoShutdowns: readonly AutoShutdown[] = ['never', 'any-significant', 'all-significant']

/**
 * Follows Erlang/OTP's `auto_shutdown`. Call only for a child that terminated by itself and will not restart; a
 * stop by its supervisor or an operator never triggers shutdown.
 * @param endedSignificant whether the child that ended was significant
 * @param significantLeft significant children that are running or in backoff
 */
export function shutsDown(auto: AutoShutdown, endedSignificant: boolean, significantLeft: number): boolean {
  switch (auto) {
    case 'never':
      return false
    case 'any-significant':
      return endedSignificant
    case 'all-significant':
      return endedSignificant && significantLeft === 0
  }
}
