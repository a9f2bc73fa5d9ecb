// The fault-injection actor of `troupe chaos attach` and of attached scenarios. A node opts in by loading this module.
import { setTimeout as sleep } from 'node:timers/promises'
import { defineActor } from 'troupe'
import { machineMs } from '../members/machine-clock.ts'
import { applyPauses, checkDisruption } from './pauses.ts'
import type { Disruption, PauseTarget } from './pauses.ts'

/** How long a guest may block its thread, in milliseconds. */
export const guestMsMax = 10_000

/** Lets the reply leave the node before a disruption begins. */
const replyMs = 100

const ownThread: PauseTarget = {
  nowMs: machineMs,
  // Waiting instead of computing leaves the machine's cores to other processes.
  pause: (ms) => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, ms),
  run: (ms) => sleep(ms, undefined, { ref: false }),
}

export const optInHint =
  'Load "troupe/chaos" on the target nodes: troupe --load FILE, or startNode({ load }).'

export function hasOptedIn({ hosts }: { readonly hosts: readonly string[] }): boolean {
  return hosts.includes('chaos-guest@1')
}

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
    /**
     * Stalls or slows this thread and stops the guest. The pauses run outside the actor, which a lost lease would suspend.
     * @returns the milliseconds until the disruption ends
     */
    disrupt(self, disruption: Disruption): number {
      checkDisruption(disruption)
      void ownThread.run(replyMs).then(() => applyPauses(disruption, ownThread))
      self.stop()
      return replyMs + disruption.lastsMs
    },
    /** Allocates and discards memory in a tight loop. */
    hog(_, ms: number) {
      const untilMs = machineMs() + Math.min(ms, guestMsMax)
      while (machineMs() < untilMs) Buffer.alloc(16_777_216, 1)
    },
  },
})
