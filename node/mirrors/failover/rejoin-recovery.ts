// Recovery for a node that rejoins with missing records: lets mirrors take over its waiting roots, then fetches the
// records of the rest.
import { isOpen } from '../../../runtime/cluster/state/member.ts'
import { fetchLatest } from './fetch-latest.ts'
import type { ClusterDeps } from '../../cluster/cluster-deps.ts'
import type { StateReplica } from '../../cluster/consensus/state-replica.ts'
import type { Home } from '../../../runtime/cluster/state/home.ts'
import type { FetchContext } from './fetch-latest.ts'

/** How long to wait for mirrors to take over; a live mirror does so at once. */
export const promotionWaitMsMax = 3_000

export interface RejoinRecoveryDeps extends Pick<ClusterDeps, 'clock' | 'name' | 'runtime'> {
  readonly ground: FetchContext
  readonly directory: Pick<StateReplica, 'watch'>
  /** Read barrier: calls back once all earlier commits are applied locally. */
  catchUp(run: () => void): void
}

export class RejoinRecovery {
  readonly #deps: RejoinRecoveryDeps
  /** Whether the journal was empty or possibly incomplete at startup. */
  readonly #hasLost: boolean
  /** Roots that have waited for this node, and whose records may be missing. */
  #lacking = new Set<string>()
  #over: Promise<void> | undefined = undefined

  /** Construct before any journal write: replicated records would hide that it was empty. */
  constructor(deps: RejoinRecoveryDeps) {
    this.#deps = deps
    const journal = deps.runtime.host.durability?.journal
    this.#hasLost = journal?.tip === 1 || journal?.mayLack === true
  }

  /** Resolves once the node may accept its waiting roots. Any earlier, it would get them before a mirror could. */
  async ready(): Promise<void> {
    // Runs once per process: a later rejoin, even during this wait, loses no more records.
    if (this.#hasLost) await (this.#over ??= this.#awaitPromotions())
  }

  /**
   * Fetches a root's possibly missing records; must finish before the root starts.
   * @throws {Fault} `records-unreachable`
   */
  async fetchMissing({ top: rootPath }: Pick<Home, 'top'>): Promise<void> {
    if (!this.#lacking.has(rootPath)) return
    await fetchLatest(rootPath, this.#deps.ground)
    this.#lacking.delete(rootPath)
  }

  /** Resolves once all affected roots are taken over, or on timeout. */
  async #awaitPromotions(): Promise<void> {
    const { clock, catchUp, directory } = this.#deps
    await new Promise<void>((resolve) => catchUp(resolve))
    this.#lacking = this.#awaiting()
    if (this.#lacking.size === 0 || !this.#hasLivePeer()) return
    const { promise, resolve } = Promise.withResolvers<void>()
    const unwatch = directory.watch(
      (change) => {
        if (change.type === 'home-changed' && this.#lacking.delete(change.top) && this.#lacking.size === 0)
          resolve()
      },
      () => {
        this.#lacking = this.#awaiting()
        if (this.#lacking.size === 0) resolve()
      },
    )
    const alarm = clock.alarm(clock.now() + promotionWaitMsMax, resolve)
    await promise
    alarm.cancel()
    unwatch()
  }

  /** Nodes that restart together with this one have no open replicas to promote. */
  #hasLivePeer(): boolean {
    const { facts, member } = this.#deps.ground
    return [...facts.members()].some((one) => one.number !== member && isOpen(one))
  }

  #awaiting(): Set<string> {
    const { name, ground: context } = this.#deps
    const homes = [...context.facts.homesOf(0)]
    return new Set(
      homes.flatMap(({ onLoss, node, top: rootPath }) =>
        onLoss === 'follow' && node === name ? rootPath : [],
      ),
    )
  }
}
