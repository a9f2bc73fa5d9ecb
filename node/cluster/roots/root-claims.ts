// Manages ownership of this node's root names: claim, release and takeover after a node loss.
import { untrustedTicketBase } from '../../../runtime/cluster/state/home.ts'
import { isTrusted } from '../../../runtime/cluster/state/member.ts'
import { Fault } from '../../../runtime/faults/fault.ts'
import { decodeSpawnSpec, encodeSpawnSpec, storedPlace } from './spawn-spec.ts'
import { refAt } from '../../../runtime/messaging/ref.ts'
import { Registrar } from './registrar.ts'
import { Takeovers } from './takeovers.ts'
import { threadEpochs } from '../../hosting/directory/cluster-directory.ts'
import type { CouncilClient } from '../consensus/council-client.ts'
import type { Claim } from '../../../runtime/cluster/commands/command.ts'
import type { ClusterDeps } from '../cluster-deps.ts'
import type { Home } from '../../../runtime/cluster/state/home.ts'
import type { RootSpawnRequest } from '../../hosting/directory/spawn-request.ts'

/** Maximum abandoned claims tracked. They commit within seconds or never. */
export const claimsGivenUpMax = 10_000

export interface RootClaimDeps extends Pick<
  ClusterDeps,
  'kind' | 'clock' | 'random' | 'runtime' | 'coordinator'
> {
  readonly councilClient: CouncilClient
  /** This node's member number, or 0 if it is not a member. */
  member(): number
  /** While leaving, stopped roots keep their names. */
  isLeaving(): boolean
  /** Resolves once this node has the root's records or no longer owns it. */
  awaitRecords(home: Home): Promise<void>
}

export class RootClaims {
  readonly takeovers: Takeovers
  readonly #registrar: Registrar
  readonly #deps: RootClaimDeps
  /** Tickets of abandoned claims that may still commit. */
  readonly #abandoned = new Set<number>()

  constructor(deps: RootClaimDeps) {
    this.#deps = deps
    const { clock, coordinator, member, councilClient } = deps
    this.#registrar = new Registrar({
      clock,
      member,
      propose: (command) => councilClient.proposals.propose(command),
    })
    this.takeovers = new Takeovers({
      clock,
      member,
      home: (rootPath) => councilClient.facts.home(rootPath),
      start: async (home) => {
        await deps.awaitRecords(home)
        // The root may have been reassigned, or this node removed, in the meantime.
        const { epoch } = councilClient.facts.home(home.top) ?? {}
        if (epoch !== home.epoch || member() !== home.member) throw expelled(home.top)
        return await coordinator.takeOver(this.#orderOf(home))
      },
      settled: ({ top: rootPath, epoch }) => this.#registrar.settle({ top: rootPath, epoch }),
      failed: (home, fault) => this.#takeoverFailed(home, fault),
    })
  }

  /**
   * Claims a root name for this node.
   * @returns the home epoch, scaled to thread epochs
   * @throws {Fault} those of `Registrar.claim` · `node-expelled` if this node was removed in the meantime
   */
  async claim(order: Omit<RootSpawnRequest, 'epoch'>): Promise<number> {
    const { random, member, kind } = this.#deps
    const own = member()
    const ticket = random.integer(untrustedTicketBase) + (isTrusted({ kind }) ? 0 : untrustedTicketBase)
    const epoch = await this.#claim({
      top: order.path,
      onLoss: order.onLoss ?? 'rehome',
      definition: `${order.definition}@${order.version}`,
      spec: encodeSpawnSpec(order),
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
  claimed({ top: rootPath, epoch, ticket }: Home): void {
    if (this.#abandoned.delete(ticket)) this.#registrar.release({ top: rootPath, epoch })
  }

  /** If the outcome is unknown the root is never started, so the name must be released should the claim commit. */
  async #claim(claim: Claim): Promise<number> {
    try {
      return await this.#registrar.claim(claim)
    } catch (fault) {
      if (Fault.is(fault) && fault.outcome === 'unknown') this.#abandon(claim)
      throw fault
    }
  }

  /** The claim may have committed under this node's new member number. Release it, since the root is not started. */
  #disown({ top: rootPath, ticket, epoch }: Pick<Home, 'top' | 'ticket' | 'epoch'>): void {
    const home = this.#deps.councilClient.facts.home(rootPath)
    if (home === undefined || home.epoch < epoch) this.#remember(ticket)
    else if (home.epoch === epoch && home.member === this.#deps.member())
      this.#registrar.release({ top: rootPath, epoch })
  }

  #abandon({ top: rootPath, ticket }: Claim): void {
    const home = this.#deps.councilClient.facts.home(rootPath)
    if (home?.ticket === ticket) this.#registrar.release({ top: rootPath, epoch: home.epoch })
    else this.#remember(ticket)
  }

  #remember(ticket: number): void {
    this.#abandoned.add(ticket)
    const [oldest] = this.#abandoned
    if (this.#abandoned.size > claimsGivenUpMax && oldest !== undefined) this.#abandoned.delete(oldest)
  }

  /** Does nothing while leaving: all roots fail over, including those that could not start. */
  release(rootPath: string, epoch: number): void {
    if (!this.#deps.isLeaving()) this.#registrar.release({ top: rootPath, epoch })
  }

  /** Whether the root that made this claim has ended, as far as this node knows. */
  hasEnded(rootPath: string, claim: number): boolean {
    const { facts } = this.#deps.councilClient
    const home = facts.home(rootPath)
    return home?.since === claim ? this.#registrar.isReleasing(home) : facts.lastEpoch >= claim
  }

  close(): void {
    this.takeovers.close()
    this.#registrar.close()
  }

  #orderOf(home: Home): RootSpawnRequest {
    const { host } = this.#deps.runtime
    const order = decodeSpawnSpec(home, home.epoch * threadEpochs, (path) => refAt(host, path))
    return { ...order, place: storedPlace(home, this.#deps) }
  }

  #takeoverFailed({ top: rootPath, epoch }: Home, fault: Fault): void {
    this.#deps.runtime.host.events.emit('failed', { path: rootPath }, fault)
    this.#deps.runtime.host.givenUp.record(rootPath, fault)
    this.release(rootPath, epoch)
  }
}

function expelled(rootPath: string): Fault {
  return new Fault(
    'node-expelled',
    `Cannot spawn "${rootPath}": this node was removed from its cluster while it claimed the name`,
    {
      hint: 'Check the name\'s owner with "homes", and retry once the node is up.',
      outcome: 'unknown',
    },
  )
}
