// Claims and releases root names in the council, in batches.
import { Fault } from '../../../runtime/faults/fault.ts'
import { nameTaken } from '../../hosting/directory/home-table.ts'
import { pause } from '../../../runtime/time/pause.ts'
import { claimsThatFit } from '../../../runtime/cluster/commands/command-codec.ts'
import { notMember, refusalFault } from '../consensus/refusal-fault.ts'
import { batchMax } from '../../../runtime/cluster/commands/command.ts'
import type { CommandResult, ClaimResult } from '../../../runtime/cluster/commands/result.ts'
import type { Claim, Command, HomeMark } from '../../../runtime/cluster/commands/command.ts'
import type { Clock } from '../../../runtime/contracts/clock.ts'

/** Maximum in-flight commands of one kind. */
export const batchesUnderWayMax = 4
/** Claims and releases of roots' names that wait for the council on one node. */
export const claimsWaitingMax = 100_000
/** Retry delay while the council is unavailable. */
export const releaseRetryMs = 1_000

export interface RegistrarDeps {
  readonly clock: Clock
  /** This node's member number, or 0 if it is not a member. */
  member(): number
  propose(command: Command): Promise<CommandResult>
}

interface PendingClaim {
  readonly claim: Claim
  readonly done: PromiseWithResolvers<number>
}

export class Registrar {
  readonly #deps: RegistrarDeps
  readonly #pending: PendingClaim[] = []
  #inFlight = 0
  #isDue = false
  readonly #released: HomeMark[] = []
  readonly #settled: HomeMark[] = []
  #isFlushing = false
  #isClosed = false

  constructor(deps: RegistrarDeps) {
    this.#deps = deps
  }

  /**
   * @returns the epoch of the home
   * @throws {Fault} `name-taken` `place-split` `member-draining` `council-unreachable` `node-expelled`
   */
  claim(claim: Claim): Promise<number> {
    // Releases also queue up while the council is unavailable, so they count towards the limit.
    if (this.#pending.length + this.#released.length >= claimsWaitingMax) throw claimsFull(claim.top)
    const done = Promise.withResolvers<number>()
    this.#pending.push({ claim, done })
    this.#scheduleFlush()
    return done.promise
  }

  /** Releases the name of a stopped root. */
  release(home: HomeMark): void {
    this.#released.push(home)
    this.#scheduleFlush()
  }

  isReleasing({ top: rootPath, epoch }: HomeMark): boolean {
    return this.#released.some((mark) => mark.epoch === epoch && mark.top === rootPath)
  }

  /** Reports that a failed-over root is running. */
  settle(home: HomeMark): void {
    this.#settled.push(home)
    this.#scheduleFlush()
  }

  close(): void {
    this.#isClosed = true
  }

  #scheduleFlush(): void {
    if (this.#isDue) return
    this.#isDue = true
    this.#deps.clock.soon(() => {
      this.#isDue = false
      this.#claimAll()
      void this.#flushUpdates()
    })
  }

  #claimAll(): void {
    while (this.#pending.length > 0 && this.#inFlight < batchesUnderWayMax) {
      this.#inFlight++
      void this.#claimBatch(this.#pending.splice(0, this.#batchSize()))
    }
  }

  /** How many queued claims fit into one command. */
  #batchSize(): number {
    return Math.max(1, claimsThatFit(this.#pending.slice(0, batchMax).map(({ claim }) => claim)))
  }

  async #claimBatch(pending: readonly PendingClaim[]): Promise<void> {
    try {
      const claims = pending.map(({ claim }) => claim)
      const answer = await this.#deps.propose({ type: 'claim', member: this.#deps.member(), claims })
      for (const [index, { claim, done }] of pending.entries()) {
        const result = answer.type === 'claims' ? answer.results[index] : answer
        if (result?.type === 'claimed') done.resolve(result.epoch)
        else done.reject(refusal(claim, result))
      }
    } catch (fault) {
      for (const { done } of pending) done.reject(fault)
    } finally {
      this.#inFlight--
      if (this.#pending.length > 0) this.#scheduleFlush()
    }
  }

  /** Proposes settles and releases, retrying until they commit because no other node will. */
  async #flushUpdates(): Promise<void> {
    if (this.#isFlushing) return
    this.#isFlushing = true
    while (this.#released.length + this.#settled.length > 0 && !this.#isClosed) {
      const isSettle = this.#settled.length > 0
      const homes = (isSettle ? this.#settled : this.#released).slice(0, batchMax)
      try {
        await this.#deps.propose({
          type: isSettle ? 'settle' : 'release',
          member: this.#deps.member(),
          homes,
        })
        if (isSettle) this.#settled.splice(0, homes.length)
        else this.#released.splice(0, homes.length)
      } catch {
        await pause(this.#deps.clock, releaseRetryMs)
      }
    }
    this.#isFlushing = false
  }
}

function refusal({ top: rootPath }: Claim, result: ClaimResult | CommandResult | undefined): Fault {
  if (result?.type === 'taken') return nameTaken(rootPath)
  if (result?.type !== 'refused')
    return new Fault(
      'council-unreachable',
      `Cannot claim "${rootPath}": the council returned no result for it`,
      {
        hint: 'Retry; the result shows whether the name is taken.',
        outcome: 'unknown',
      },
    )
  const { code, why, home } = result
  if (code === 'member-unknown') return notMember(`Cannot claim "${rootPath}"`)
  const hint = 'Check "homes" for name owners and "nodes" for node status.'
  return refusalFault(`Cannot claim "${rootPath}"`, code, { why, hint, home })
}

function claimsFull(rootPath: string): Fault {
  return new Fault('homes-full', `Cannot claim "${rootPath}": ${claimsWaitingMax} claims wait already`, {
    hint: 'Spawn fewer roots at once.',
  })
}
