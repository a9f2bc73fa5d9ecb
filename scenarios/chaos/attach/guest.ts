// The fault-injection actor of `troupe chaos attach`. A node opts in by loading this module.
import { defineActor } from 'troupe'
import { machineMs } from '../members/machine-clock.ts'

/** How long a guest may block its thread, in milliseconds. */
export const guestMsMax = 10_000

export interface Greeting {
  readonly id: string
  /** Identifies the incarnation. */
  readonly life: number
}

export const guest = defineActor('chaos-guest', {
  state: () => ({ life: machineMs() }),
  on: {
    greet: ({ state }, id: string): Greeting => ({ id, life: state.life }),
    /** Kills the process; an external supervisor must restart it. */
    die: () => void process.kill(process.pid, 'SIGKILL'),
    /** Blocks the event loop. */
    stall(_, ms: number) {
      const untilMs = machineMs() + Math.min(ms, guestMsMax)
      while (machineMs() < untilMs);
    },
    /** Allocates and discards memory in a tight loop. */
    hog(_, ms: number) {
      const untilMs = machineMs() + Math.min(ms, guestMsMax)
      while (machineMs() < untilMs) Buffer.alloc(16_777_216, 1)
    },
  },
})
