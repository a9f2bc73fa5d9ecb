// Proposes this process's join, up and leave commands, with retries and timeouts.
import { Fault } from '../../../runtime/faults/fault.ts'
import { pause } from '../../../runtime/time/pause.ts'
import { refusalFault } from '../consensus/refusal-fault.ts'
import type { CommandResult } from '../../../runtime/cluster/commands/result.ts'
import type { Clock } from '../../../runtime/contracts/clock.ts'
import type { Command, Join } from '../../../runtime/cluster/commands/command.ts'

/** How long a starting node tries to join its cluster. */
export const joinMsMax = 60_000
export const joinRetryMs = 250
/** Timeout for committing a leave. */
export const leaveMsMax = 3_000
/** Leave timeout when no peer is connected; long enough for a reconnect. */
export const aloneMsMax = 250

export interface MembershipDeps {
  readonly clock: Clock
  /** This node's fields of the join command. */
  self(): Omit<Join, 'type' | 'uid' | 'atMs' | 'supportedLevel'>
  /** The cluster version to declare. */
  version(): Promise<number>
  uid(): string
  /** Whether no peer is connected. */
  isAlone(): boolean
  /** The member number of a process, or 0 if it is not a member. */
  numberOf(uid: string): number
  propose(command: Command): Promise<CommandResult>
}

export class Membership {
  /** How long the last attempt to join took. */
  joinMs = 0
  readonly #deps: MembershipDeps
  #isClosed = false

  constructor(deps: MembershipDeps) {
    this.#deps = deps
  }

  /**
   * Becomes a member.
   * @returns its number
   * @throws {Fault} `name-taken` `member-revoked` `cluster-full` · `cluster-unreachable` no council answers
   */
  async join(): Promise<number> {
    const { clock, self, uid, version } = this.#deps
    const untilMs = clock.now() + joinMsMax
    let last: unknown
    while (clock.now() < untilMs && !this.#isClosed) {
      try {
        const supportedLevel = await version()
        const sentMs = clock.now()
        const answer = await this.#deps
          .propose({
            type: 'join',
            ...self(),
            supportedLevel,
            uid: uid(),
            atMs: clock.wall(),
          })
          .finally(() => (this.joinMs = clock.now() - sentMs))
        if (answer.type === 'joined') return answer.number
        // The replica has caught up with the join, and may have learnt that the cluster was finalized.
        if (
          answer.type === 'refused' &&
          answer.code === 'member-outdated' &&
          (await version()) > supportedLevel
        )
          continue
        if (answer.type === 'refused') throw refused(self().name, answer)
      } catch (fault) {
        if (!isTransient(fault)) throw fault
        last = fault
        // The join may have been applied even though its response was lost.
        const number = this.#deps.numberOf(uid())
        if (number > 0) return number
      }
      await pause(clock, joinRetryMs)
    }
    throw unreachable(self().name, last)
  }

  /**
   * Marks this member as ready to host roots.
   * @throws {Fault} `cluster-unreachable`
   */
  up(number: number): Promise<void> {
    return this.#proposeUntilApplied({ type: 'up', number })
  }

  /** Ends an operator's drain of this node. @throws {Fault} `cluster-unreachable` */
  undrain(): Promise<void> {
    return this.#proposeUntilApplied({ type: 'undrain', node: this.#deps.self().name })
  }

  async #proposeUntilApplied(command: Command): Promise<void> {
    const { clock, self } = this.#deps
    const untilMs = clock.now() + joinMsMax
    for (;;) {
      try {
        await this.#deps.propose(command)
        return
      } catch (fault) {
        if (!isTransient(fault)) throw fault
        if (clock.now() >= untilMs || this.#isClosed) throw unreachable(self().name, fault)
        await pause(clock, joinRetryMs)
      }
    }
  }

  /** Proposes a leave. If it times out, the failure detector removes this node later. */
  async leave(number: number): Promise<void> {
    this.#isClosed = true
    const { clock, propose, isAlone } = this.#deps
    const untilMs = clock.now() + leaveMsMax
    let heardMs = clock.now()
    await new Promise<void>((resolve) => {
      const poll = (): void => {
        const nowMs = clock.now()
        if (!isAlone()) heardMs = nowMs
        // The other nodes may have left first, so that there is no quorum.
        if (nowMs >= untilMs || nowMs - heardMs >= aloneMsMax) resolve()
        else alarm = clock.alarm(nowMs + aloneMsMax / 5, poll)
      }
      let alarm = clock.alarm(clock.now(), poll)
      void propose({ type: 'leave', number, atMs: clock.wall() })
        .catch(() => undefined)
        .finally(() => {
          alarm.cancel()
          resolve()
        })
    })
  }

  close(): void {
    this.#isClosed = true
  }
}

/** `proposal-forbidden` is transient: the leader rejects a join until it has seen the node's certificate. */
const transientCodes: ReadonlySet<string> = new Set([
  'council-unreachable',
  'council-full',
  'proposal-forbidden',
])

function isTransient(fault: unknown): boolean {
  return Fault.is(fault) && transientCodes.has(fault.code)
}

function refused(name: string, { code, why }: CommandResult & { readonly type: 'refused' }): Fault {
  if (code === 'member-revoked') return refusalFault(`Cannot join the cluster as "${name}"`, code, { why })
  const others = 'Choose another name, or run "nodes" and "why" on a member.'
  const hint =
    code === 'name-taken'
      ? `If that node is gone, start again in some seconds, when the others have removed it. ${others}`
      : others
  return refusalFault(`Cannot join the cluster as "${name}"`, code, { why, hint })
}

function unreachable(name: string, cause: unknown): Fault {
  return new Fault(
    'cluster-unreachable',
    `Cannot join the cluster as "${name}": no council answered within ${joinMsMax / 1_000} s`,
    {
      hint: 'Check that the seeds are correct and running, and that a majority of voters is up.',
      ...(cause === undefined ? {} : { cause }),
    },
  )
}
