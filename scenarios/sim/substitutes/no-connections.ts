// The guard's rules for a simulated scenario without an app's test: it may do anything but open a real connection.
import { callingClock } from './calling-code.ts'
import type { GuardedCall, Ruling, Substitutes } from '../determinism-guard.ts'

const connecting =
  /^(fetch|new (WebSocket|EventSource)|Socket\.connect|node:(net|tls|https?|http2|dgram)\..*)$/

export const noConnections: Substitutes = {
  get isAppRunning() {
    return callingClock() !== undefined
  },
  install: () => {},
  ignores: (name) => !connecting.test(name),
  needsOnlyCaller: () => true,
  rule({ name, args }: GuardedCall): Ruling {
    if (name === 'fetch' && String(args[0]).startsWith('data:')) return { kind: 'allow' }
    return {
      kind: 'refuse',
      advice:
        'Run the scenario with --mode local, or give it an app whose test answers the call with service().',
    }
  },
}
