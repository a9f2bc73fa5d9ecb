// Claims and releases root names in the council, in batches.
import { Fault } from '../../runtime/fault.ts'
import { nameTaken } from '../threads/homes.ts'
import { pause } from '../../runtime/pause.ts'
import { claimsThatFit } from '../../actors/cluster/state/command-codec.ts'
import { refusalFault } from './refusal-fault.ts'
import { batchMax } from '../../actors/cluster/state/command.ts'
import type { Answer, ClaimResult } from '../../actors/cluster/state/answer.ts'
import type { Claim, Command, HomeMark } from '../../actors/cluster/state/command.ts'
import type { Clock } from '../../runtime/clock.ts'

/** Maximum in-flight commands of one kind. */
export const batchesUnderWayMax = 4
/** Maximum queued claims and releases combined. */
export const claimsWaitingMax = 100_000
/** Retry delay while the council is unavailable. */
export const releaseRetryMs = 1_000

export interface RegistrarParts {
  readonly clock: Clock
  /** This node's member number, or 0 if it is not a member. */
  member(): number
  propose(command: Command): Promise<Answer>
}

interface Wanted {
  readonly claim: Claim
  readonly done: PromiseWithResolvers<number>
}

export class Registrar {
  readonly #parts: RegistrarParts
  readonly #wanted: Wanted[] = []
  #underWay = 0
  #isDue = false
  readonly #released: HomeMark[] = []
  readonly #settled: HomeMark[] = []
  #isTelling = false
  #isClosed = false

  constructor(parts: RegistrarParts) {
    this.#parts = parts
  }

  /**
   * @returns the epoch of the home
   * @throws {Fault} `name-taken` `place-split` `member-draining` `council-unreachable`
   */
  claim(claim: Claim): Promise<number> {
    // Releases also queue up while the council is unavailable, so they count towards the limit.
    if (this.#wanted.length + this.#released.length >= claimsWaitingMax) throw claimsFull(claim.top)
    const done = Promise.withResolvers<number>()
    this.#wanted.push({ claim, done })
    this.#soon()
    return done.promise
  }

  /** Releases the name of a stopped root. */
  release(home: HomeMark): void {
    this.#released.push(home)
    this.#soon()
  }

  /** Reports that a failed-over root is running. */
  settle(home: HomeMark): void {
    this.#settled.push(home)
    this.#soon()
  }

  close(): void {
    this.#isClosed = true
  }

  #soon(): void {
    if (this.#isDue) return
    this.#isDue = true
    this.#parts.clock.soon(() => {
      this.#isDue = false
      this.#claimAll()
      void this.#tellAll()
    })
  }

  #claimAll(): void {
    while (this.#wanted.length > 0 && this.#underWay < batchesUnderWayMax) {
      this.#underWay++
      void this.#claimSome(this.#wanted.splice(0, this.#fitting()))
    }
  }

  /** How many queued claims fit into one command. */
  #fitting(): number {
    return Math.max(1, claimsThatFit(this.#wanted.slice(0, batchMax).map(({ claim }) => claim)))
  }

  async #claimSome(wanted: readonly Wanted[]): Promise<void> {
    try {
      const claims = wanted.map(({ claim }) => claim)
      const answer = await this.#parts.propose({ type: 'claim', member: this.#parts.member(), claims })
      for (const [index, { claim, done }] of wanted.entries()) {
        const result = answer.type === 'claims' ? answer.results[index] : answer
        if (result?.type === 'claimed') done.resolve(result.epoch)
        else done.reject(refusal(claim, result))
      }
    } catch (fault) {
      for (const { done } of wanted) done.reject(fault)
    } finally {
      this.#underWay--
      if (this.#wanted.length > 0) this.#soon()
    }
  }

  /** Proposes settles and releases, retrying until they commit because no other node will. */
  async #tellAll(): Promise<void> {
    if (this.#isTelling) return
    this.#isTelling = true
    while (this.#released.length + this.#settled.length > 0 && !this.#isClosed) {
      const isSettle = this.#settled.length > 0
      const homes = (isSettle ? this.#settled : this.#released).slice(0, batchMax)
      try {
        await this.#parts.propose({
          type: isSettle ? 'settle' : 'release',
          member: this.#parts.member(),
          homes,
        })
        if (isSettle) this.#settled.splice(0, homes.length)
        else this.#released.splice(0, homes.length)
      } catch {
        await pause(this.#parts.clock, releaseRetryMs)
      }
    }
    this.#isTelling = false
  }
}

function refusal({ top }: Claim, result: ClaimResult | Answer | undefined): Fault {
  if (result?.type === 'taken') return nameTaken(top)
  if (result?.type !== 'refused')
    return new Fault('council-unreachable', `Cannot claim "${top}": the council returned no result for it`, {
      hint: 'Retry; the result shows whether the name is taken.',
      outcome: 'unknown',
    })
  const { code, why, home } = result
  const hint = 'Check "homes" for name owners and "nodes" for node status.'
  return refusalFault(`Cannot claim "${top}"`, code, { why, hint, home })
}

function claimsFull(top: string): Fault {
  return new Fault('homes-full', `Cannot claim "${top}": ${claimsWaitingMax} claims wait already`, {
    hint: 'Spawn fewer roots at once.',
  })
}
