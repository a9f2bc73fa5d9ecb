// Periodically re-evaluates this node's mirrors and proposes replacements.
import { nextMirrors } from '../../runtime/cluster/placement/next-mirrors.ts'
import type { Alarm, Clock } from '../../runtime/contracts/clock.ts'
import type { CommandResult } from '../../runtime/cluster/commands/result.ts'
import type { ClusterFacts } from '../../runtime/cluster/state/cluster-facts.ts'
import type { Command } from '../../runtime/cluster/commands/command.ts'
import type { Mirror } from './mirror.ts'

/** How long a mirror may lag before it is replaced. */
export const mirrorLateMs = 3_000
/** Check interval. */
export const mirrorsEveryMs = 500

export interface MirrorMonitorDeps {
  readonly clock: Clock
  /** Desired number of mirrors. */
  readonly count: number
  /** The current mirrors. */
  mirrors(): readonly Mirror[]
  facts(): ClusterFacts
  /** This node's number; 0 while it is no member. */
  member(): number
  propose(command: Command): Promise<CommandResult>
}

export class MirrorMonitor {
  readonly #deps: MirrorMonitorDeps
  #isAsking = false
  #alarm: Alarm | undefined = undefined
  #isClosed = false

  /** Starts immediately. */
  constructor(deps: MirrorMonitorDeps) {
    this.#deps = deps
    this.#tick()
  }

  check(): void {
    const { clock, count, mirrors, facts, member, propose } = this.#deps
    const self = facts().member(member())
    if (self === undefined || this.#isAsking || this.#isClosed) return
    const isLate = ({ replicator }: Mirror): boolean =>
      clock.now() - replicator.laggingSinceMs >= mirrorLateMs
    const late = new Set(
      mirrors()
        .filter(isLate)
        .map((mirror) => mirror.member),
    )
    const next = nextMirrors([...facts().members()], { of: self, count, late })
    if (isSame(next, self.mirrors)) return
    this.#isAsking = true
    const end = (): void => {
      this.#isAsking = false
    }
    propose({ type: 'mirror', number: self.number, mirrors: next }).then(end, end)
  }

  close(): void {
    this.#isClosed = true
    this.#alarm?.cancel()
  }

  #tick(): void {
    const { clock } = this.#deps
    this.check()
    this.#alarm = clock.alarm(clock.now() + mirrorsEveryMs, () => this.#tick())
  }
}

function isSame(some: readonly number[], others: readonly number[]): boolean {
  return some.length === others.length && some.every((one) => others.includes(one))
}
