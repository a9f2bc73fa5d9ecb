// Samples this node's load and loaded definitions, and reports changes to the cluster.
import type { NodeUsage } from '../../../runtime/contracts/usage.ts'
import type { Alarm, Clock } from '../../../runtime/contracts/clock.ts'
import type { Command } from '../../../runtime/cluster/commands/command.ts'
import type { Member } from '../../../runtime/cluster/state/member.ts'

/** Sampling interval. */
export const loadEveryMs = 2_000
/** Weight of a new sample in the moving average, which smooths out short bursts. */
const sampleWeight = 0.3
/** Minimum load change worth reporting. */
export const loadStepMin = 0.1
/** Memory use above this fraction counts as load. */
const memoryShareFree = 0.8

export interface LoadReporterDeps {
  readonly clock: Clock
  usage(): NodeUsage
  /** Recent utilization of each worker thread. */
  threadShares(): readonly number[]
  /** Currently loaded definitions, as `name@version`. */
  hosts(): readonly string[]
  /** This node's member record, if it is a member. */
  member(): Pick<Member, 'number' | 'load' | 'hosts'> | undefined
  propose(command: Command): Promise<unknown>
}

export class LoadReporter {
  readonly #deps: LoadReporterDeps
  #last: NodeUsage
  #load = 0
  #alarm: Alarm

  constructor(deps: LoadReporterDeps) {
    this.#deps = deps
    this.#last = deps.usage()
    this.#alarm = this.#next()
  }

  close(): void {
    this.#alarm.cancel()
  }

  #next(): Alarm {
    const { clock } = this.#deps
    return clock.alarm(clock.now() + loadEveryMs, () => {
      this.#alarm = this.#next()
      void this.#sample()
    })
  }

  async #sample(): Promise<void> {
    const { usage, threadShares, member, hosts, propose } = this.#deps
    const now = usage()
    const activeMs = now.activeMs - this.#last.activeMs
    const elapsedMs = activeMs + now.idleMs - this.#last.idleMs
    this.#last = now
    const mainShare = elapsedMs > 0 ? activeMs / elapsedMs : 0
    const load = loadOf({ mainShare, threadShares: threadShares(), memoryShare: now.memoryShare })
    this.#load += sampleWeight * (load - this.#load)
    const reported = member()
    if (reported === undefined) return
    const own = hosts().toSorted()
    const changes = {
      ...(Math.abs(this.#load - reported.load) < loadStepMin
        ? {}
        : { load: Math.round(this.#load * 100) / 100 }),
      ...(own.join() === reported.hosts.join() ? {} : { hosts: own }),
    }
    if (Object.keys(changes).length === 0) return
    try {
      await propose({ type: 'update', number: reported.number, ...changes })
    } catch {
      // The next sample finds the same difference and retries.
    }
  }
}

/**
 * Load from 0 to 1: the maximum of main-thread utilization (all remote traffic passes through it), mean worker
 * utilization and memory pressure.
 */
export function loadOf(shares: {
  readonly mainShare: number
  readonly threadShares: readonly number[]
  readonly memoryShare: number
}): number {
  const { mainShare, threadShares, memoryShare } = shares
  const threads = threadShares.reduce((sum, share) => sum + share, 0) / Math.max(1, threadShares.length)
  const memory = (memoryShare - memoryShareFree) / (1 - memoryShareFree)
  return Math.min(1, Math.max(0, mainShare, threads, memory))
}
