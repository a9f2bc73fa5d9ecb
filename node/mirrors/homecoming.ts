// Recovery for a node that rejoins with missing records: lets mirrors take over its waiting roots, then fetches the
// records of the rest.
import { isOpen } from '../../actors/cluster/state/member.ts'
import { regain } from './inheritance.ts'
import type { ClusterParts } from '../cluster/cluster-parts.ts'
import type { Directory } from '../cluster/directory.ts'
import type { Home } from '../../actors/cluster/state/home.ts'
import type { InheritanceGround } from './inheritance.ts'

/** How long to wait for mirrors to take over; a live mirror does so at once. */
export const heirsMsMax = 3_000

export interface HomecomingParts extends Pick<ClusterParts, 'clock' | 'name' | 'runtime'> {
  readonly ground: InheritanceGround
  readonly directory: Pick<Directory, 'watch'>
  /** Read barrier: calls back once all earlier commits are applied locally. */
  catchUp(run: () => void): void
}

export class Homecoming {
  readonly #parts: HomecomingParts
  /** Whether the journal was empty or possibly incomplete at startup. */
  readonly #hasLost: boolean
  /** Roots that have waited for this node, and whose records may be missing. */
  #lacking = new Set<string>()
  #over: Promise<void> | undefined = undefined

  /** Construct before any journal write: replicated records would hide that it was empty. */
  constructor(parts: HomecomingParts) {
    this.#parts = parts
    const journal = parts.runtime.host.durability?.journal
    this.#hasLost = journal?.tip === 1 || journal?.mayLack === true
  }

  /** Resolves once the node may accept its waiting roots. Any earlier, it would get them before a mirror could. */
  async over(): Promise<void> {
    // Runs once per process: a later rejoin, even during this wait, loses no more records.
    if (this.#hasLost) await (this.#over ??= this.#leaveToHeirs())
  }

  /**
   * Fetches a root's possibly missing records; must finish before the root starts.
   * @throws {Fault} `records-unreachable`
   */
  async regain({ top }: Pick<Home, 'top'>): Promise<void> {
    if (!this.#lacking.has(top)) return
    await regain(top, this.#parts.ground)
    this.#lacking.delete(top)
  }

  /** Resolves once all affected roots are taken over, or on timeout. */
  async #leaveToHeirs(): Promise<void> {
    const { clock, catchUp, directory } = this.#parts
    await new Promise<void>((resolve) => catchUp(resolve))
    this.#lacking = this.#awaiting()
    if (this.#lacking.size === 0 || !this.#isAnybodyThere()) return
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
    const alarm = clock.alarm(clock.now() + heirsMsMax, resolve)
    await promise
    alarm.cancel()
    unwatch()
  }

  /** Nodes that restart together with this one have no open replicas to promote. */
  #isAnybodyThere(): boolean {
    const { facts, member } = this.#parts.ground
    return [...facts.members()].some((one) => one.number !== member && isOpen(one))
  }

  #awaiting(): Set<string> {
    const { name, ground } = this.#parts
    const homes = [...ground.facts.homesOf(0)]
    return new Set(
      homes.flatMap(({ onLoss, node, top }) => (onLoss === 'follow' && node === name ? top : [])),
    )
  }
}
