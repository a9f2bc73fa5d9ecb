// Connects this node's threads to the cluster services, and passes on membership and lease changes.
import { FarChildren } from './far-children.ts'
import type { ClusterGuide } from './cluster-guide.ts'
import type { ClusterParts } from './cluster-parts.ts'
import type { Errands } from './errands.ts'
import type { FarChildParts } from './far-children.ts'
import type { Standing } from './standing.ts'

/** The cluster services that the threads use. */
export interface Ties extends Pick<FarChildParts, 'facts' | 'catchUp' | 'spawn'> {
  readonly errands: Errands
  readonly guide: ClusterGuide
}

export class OwnThreads {
  readonly #parts: ClusterParts

  constructor(parts: ClusterParts) {
    this.#parts = parts
  }

  open({ errands, guide, ...ties }: Ties): void {
    const { fleet, runtime } = this.#parts
    fleet.nodeDesk = errands.desk()
    fleet.office.beyond = guide
    fleet.office.homes.ended = (entry) => guide.released(entry)
    fleet.maySpeak = (...said) => errands.hearsay.maySpeak(...said)
    runtime.host.abroad = new FarChildren({ ...this.#parts, ...ties, host: runtime.host })
  }

  /** Sets this process's member number. */
  became(number: number): void {
    this.#parts.fleet.border.member = number
  }

  /** Called when the lease is extended or expires, or the node starts leaving. */
  leased({ untilMs, mayAct, isLeaving }: Pick<Standing, 'untilMs' | 'mayAct' | 'isLeaving'>): void {
    const { fleet, runtime } = this.#parts
    fleet.mayActUntil(untilMs)
    // A wall-clock jump can invalidate a lease without a notification.
    if (mayAct) runtime.host.scheduler.thaw()
    // Frozen actors are not scheduled, so a graceful stop could hang.
    else if (isLeaving) fleet.disown()
  }

  /** Drops local actors after removal: they have been reassigned, and the member number is invalid. */
  disown(): void {
    const { fleet } = this.#parts
    fleet.border.member = 0
    fleet.handWatchesOn()
    fleet.disown()
    fleet.resident.station.arrivals.lostWays.removed()
  }
}
