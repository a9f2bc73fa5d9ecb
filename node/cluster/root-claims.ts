// Manages ownership of this node's root names: claim, release and takeover after a node loss.
import { Fault } from '../../runtime/fault.ts'
import { orderFrom, specOf } from './spec.ts'
import { refAt } from '../../runtime/ref.ts'
import { Registrar } from './registrar.ts'
import { Takeovers } from './takeovers.ts'
import { threadEpochs } from '../threads/beyond.ts'
import type { Agreement } from './agreement.ts'
import type { Claim } from '../../actors/cluster/state/command.ts'
import type { ClusterParts } from './cluster-parts.ts'
import type { Home } from '../../actors/cluster/state/home.ts'
import type { Homecoming } from '../mirrors/homecoming.ts'
import type { SpawnOrder } from '../threads/spawn-order.ts'

/** Maximum abandoned claims tracked. They commit within seconds or never. */
export const claimsGivenUpMax = 10_000

export interface RootClaimParts extends Pick<ClusterParts, 'clock' | 'random' | 'runtime' | 'fleet'> {
  readonly agreement: Agreement
  /** This node's member number, or 0 if it is not a member. */
  member(): number
  /** While leaving, stopped roots keep their names. */
  isLeaving(): boolean
  readonly homecoming: Pick<Homecoming, 'regain'>
}

export class RootClaims {
  readonly takeovers: Takeovers
  readonly #registrar: Registrar
  readonly #parts: RootClaimParts
  /** Tickets of abandoned claims that may still commit. */
  readonly #given = new Set<number>()

  constructor(parts: RootClaimParts) {
    this.#parts = parts
    const { clock, fleet, member, agreement } = parts
    this.#registrar = new Registrar({
      clock,
      member,
      propose: (command) => agreement.proposals.propose(command),
    })
    this.takeovers = new Takeovers({
      clock,
      member,
      home: (top) => agreement.facts.home(top),
      start: async (home) => {
        await parts.homecoming.regain(home)
        // The root may have been reassigned, or this node removed, in the meantime.
        const { epoch } = agreement.facts.home(home.top) ?? {}
        if (epoch !== home.epoch || member() !== home.member) throw expelled(home.top)
        return await fleet.takeOver(this.#orderOf(home))
      },
      settled: ({ top, epoch }) => this.#registrar.settle({ top, epoch }),
      failed: (home, fault) => this.#takeoverFailed(home, fault),
    })
  }

  /**
   * Claims a root name for this node.
   * @returns the home epoch, scaled to thread epochs
   * @throws {Fault} those of `Registrar.claim` · `node-expelled` if this node was removed in the meantime
   */
  async claim(order: Omit<SpawnOrder, 'epoch'>): Promise<number> {
    const { random, member } = this.#parts
    const own = member()
    const ticket = random.integer(2 ** 48)
    const epoch = await this.#claim({
      top: order.path,
      onLoss: order.onLoss ?? 'rehome',
      definition: `${order.definition}@${order.version}`,
      spec: specOf(order),
      isSingleton: order.isSingleton === true,
      ticket,
    })
    if (member() !== own) {
      this.#disown({ top: order.path, ticket, epoch })
      throw expelled(order.path)
    }
    return epoch * threadEpochs
  }

  /** Releases the name if its claim was abandoned. */
  claimed({ top, epoch, ticket }: Home): void {
    if (this.#given.delete(ticket)) this.#registrar.release({ top, epoch })
  }

  /** If the outcome is unknown the root is never started, so the name must be released should the claim commit. */
  async #claim(claim: Claim): Promise<number> {
    try {
      return await this.#registrar.claim(claim)
    } catch (fault) {
      if (Fault.is(fault) && fault.outcome === 'unknown') this.#giveUp(claim)
      throw fault
    }
  }

  /** The claim may have committed under this node's new member number. Release it, since the root is not started. */
  #disown({ top, ticket, epoch }: Pick<Home, 'top' | 'ticket' | 'epoch'>): void {
    const home = this.#parts.agreement.facts.home(top)
    if (home === undefined || home.epoch < epoch) this.#remember(ticket)
    else if (home.epoch === epoch && home.member === this.#parts.member())
      this.#registrar.release({ top, epoch })
  }

  #giveUp({ top, ticket }: Claim): void {
    const home = this.#parts.agreement.facts.home(top)
    if (home?.ticket === ticket) this.#registrar.release({ top, epoch: home.epoch })
    else this.#remember(ticket)
  }

  #remember(ticket: number): void {
    this.#given.add(ticket)
    const [oldest] = this.#given
    if (this.#given.size > claimsGivenUpMax && oldest !== undefined) this.#given.delete(oldest)
  }

  /** Does nothing while leaving: all roots fail over, including those that could not start. */
  release(top: string, epoch: number): void {
    if (!this.#parts.isLeaving()) this.#registrar.release({ top, epoch })
  }

  close(): void {
    this.takeovers.close()
    this.#registrar.close()
  }

  #orderOf(home: Home): SpawnOrder {
    const { host } = this.#parts.runtime
    return orderFrom(home, home.epoch * threadEpochs, (path) => refAt(host, path))
  }

  #takeoverFailed({ top, epoch }: Home, fault: Fault): void {
    this.#parts.runtime.host.events.emit('failed', { path: top }, fault)
    this.release(top, epoch)
  }
}

function expelled(top: string): Fault {
  return new Fault(
    'node-expelled',
    `Cannot spawn "${top}": this node was removed from its cluster while it claimed the name`,
    {
      hint: 'Check the name\'s owner with "homes", and retry once the node is up.',
      outcome: 'unknown',
    },
  )
}
