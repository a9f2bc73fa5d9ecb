// Samples this node's load and loaded definitions, and reports changes to the cluster.
import type { Alarm, Clock } from '../../runtime/clock.ts'
import type { Command } from '../../actors/cluster/state/command.ts'
import type { Member } from '../../actors/cluster/state/member.ts'

/** Sampling interval. */
export const loadEveryMs = 2_000
/** Weight of a new sample in the moving average, which smooths out short bursts. */
const newShare = 0.3
/** Minimum load change worth reporting. */
export const loadStepMin = 0.1
/** Memory use above this fraction counts as load. */
const memoryShareFree = 0.8

/** Cumulative event-loop times, and the fraction of memory in use (0 to 1). */
export interface NodeUsage {
  /** Idle time of the main event loop. */
  readonly idleMs: number
  readonly activeMs: number
  readonly memoryShare: number
}

export interface LoadReportParts {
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

export class LoadReport {
  readonly #parts: LoadReportParts
  #last: NodeUsage
  #load = 0
  #alarm: Alarm

  constructor(parts: LoadReportParts) {
    this.#parts = parts
    this.#last = parts.usage()
    this.#alarm = this.#next()
  }

  close(): void {
    this.#alarm.cancel()
  }

  #next(): Alarm {
    const { clock } = this.#parts
    return clock.alarm(clock.now() + loadEveryMs, () => {
      this.#alarm = this.#next()
      void this.#look()
    })
  }

  async #look(): Promise<void> {
    const { usage, threadShares, member, hosts, propose } = this.#parts
    const now = usage()
    const activeMs = now.activeMs - this.#last.activeMs
    const lookedMs = activeMs + now.idleMs - this.#last.idleMs
    this.#last = now
    const mainShare = lookedMs > 0 ? activeMs / lookedMs : 0
    const load = loadOf({ mainShare, threadShares: threadShares(), memoryShare: now.memoryShare })
    this.#load += newShare * (load - this.#load)
    const told = member()
    if (told === undefined) return
    const own = hosts().toSorted()
    const news = {
      ...(Math.abs(this.#load - told.load) < loadStepMin ? {} : { load: Math.round(this.#load * 100) / 100 }),
      ...(own.join() === told.hosts.join() ? {} : { hosts: own }),
    }
    if (Object.keys(news).length === 0) return
    try {
      await propose({ type: 'update', number: told.number, ...news })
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
