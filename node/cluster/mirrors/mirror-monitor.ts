// Detects peers whose replication stalls, and proposes replacements for this node's mirrors.
import { nextTickMs } from '../../../runtime/time/next-tick.ts'
import { nextMirrors, mirroredFrom } from '../../../runtime/cluster/placement/next-mirrors.ts'
import { redundancyOf } from '../../../runtime/cluster/state/replicas/redundancy.ts'
import { isRetired } from '../../../runtime/cluster/state/kept-drain.ts'
import { leaseMsDefault } from '../../../runtime/cluster/failure/timing.ts'
import { leaseMsOf } from '../../../runtime/cluster/state/member.ts'
import type { Alarm } from '../../../runtime/contracts/clock.ts'
import type { ReplicationContext } from './replication-context.ts'
import type { ReplicatorPool } from './replicator-pool.ts'
import type { Member } from '../../../runtime/cluster/state/member.ts'

/** How long a mirror may lag before it is replaced. A longer lease adds to this, up to `replicaStallMsMax`. */
export const mirrorLateMs = 3_000
/** How long writes wait for a stalled in-sync mirror whose replacement has not caught up, before it is dropped. */
export const replicaStallMsMax = 10_000
/** Check interval. */
export const mirrorsEveryMs = 500

/** Mirrors are evened out only while the log is this short, because a new one needs a full copy and the former keeps its own. */
const evenedOutRecords = 10_000

export interface MirrorMonitorDeps extends ReplicationContext {
  readonly pool: ReplicatorPool
  /** A peer has become late or has recovered. */
  latenessChanged(): void
  /** Called at each interval, so that other periodic checks need no alarm of their own. */
  ticked(): void
}

export class MirrorMonitor {
  readonly #deps: MirrorMonitorDeps
  /** Members whose replication has stalled for `replicaStallMsMax`. */
  late: ReadonlySet<number> = new Set()
  /** When this process last resumed after a pause, which must not count against its peers. */
  #resumedMs = -Infinity
  /** These never relieve another mirror, so that a peer with a bad disk is not tried again and again. */
  readonly #everLate = new Set<number>()
  #isAsking = false
  #alarm: Alarm | undefined = undefined
  #isClosed = false

  /** Starts immediately. */
  constructor(deps: MirrorMonitorDeps) {
    this.#deps = deps
    this.#tick()
  }

  check(): void {
    const { facts, member, propose } = this.#deps
    const self = facts().member(member())
    if (self === undefined || this.#isAsking || this.#isClosed) return
    const next = this.choose(self)
    if (isSame(next, self.mirrors)) return
    this.#isAsking = true
    const end = (): void => {
      this.#isAsking = false
    }
    propose({ type: 'mirror', number: self.number, mirrors: next }).then(end, end)
  }

  /** The mirrors that this node should have now. */
  choose(self: Member): readonly number[] {
    const { count, facts, voters } = this.#deps
    const late = new Set(this.#stalledFor((peer) => this.#lateMsOf(peer)))
    for (const peer of this.#everLate) if (facts().member(peer) === undefined) this.#everLate.delete(peer)
    for (const peer of late) this.#everLate.add(peer)
    return nextMirrors(
      [...facts().members()].filter((one) => !isRetired(facts(), one)),
      {
        of: self,
        count,
        late,
        mayRelieve: (peer) => this.#evensOut() && !this.#everLate.has(peer),
        held: facts().heldPlacement?.nodes.find(({ name }) => name === self.name)?.mirrors,
        redundancy: redundancyOf(facts()) ?? ((voters?.() ?? 0) >= mirroredFrom ? 'mirrors' : undefined),
      },
    )
  }

  close(): void {
    this.#isClosed = true
    this.#alarm?.cancel()
  }

  #evensOut(): boolean {
    const { facts, journal } = this.#deps
    return facts().heldPlacement === undefined && journal.tip < evenedOutRecords
  }

  /**
   * A crashed mirror must be removed before it is replaced. The hold that begins then records it as the mirror, so that it
   * gets only what it has missed. Otherwise its replacement would get a copy of everything.
   */
  #lateMsOf(peer: number): number {
    const { facts } = this.#deps
    const member = facts().member(peer)
    if (member === undefined) return mirrorLateMs
    return Math.min(replicaStallMsMax, mirrorLateMs + leaseMsOf(member) - leaseMsDefault)
  }

  #stalledFor(msOf: (peer: number) => number): number[] {
    const { clock, pool } = this.#deps
    return [...pool.shared]
      .filter(
        ([peer, { laggingSinceMs }]) => clock.now() - Math.max(laggingSinceMs, this.#resumedMs) >= msOf(peer),
      )
      .map(([member]) => member)
  }

  #tick(): void {
    const { clock, pool, latenessChanged } = this.#deps
    const late = this.#stalledFor(() => replicaStallMsMax)
    // Requests may have been lost with a session. Once the stall has been acted on, start over with a new replicator.
    for (const member of late) if (this.late.has(member)) pool.close(pool.to(member))
    // The responses to other requests hide a single lost one from that measure, for as long as they keep coming.
    for (const replicator of pool.shared.values())
      if (clock.now() - replicator.client.overtakenSinceMs >= replicaStallMsMax) pool.close(replicator)
    if (!isSame(late, [...this.late])) {
      this.late = new Set(late)
      latenessChanged()
    }
    this.check()
    const dueMs = nextTickMs(clock.now(), mirrorsEveryMs)
    this.#alarm = clock.alarm(dueMs, () => {
      if (clock.now() - dueMs > mirrorLateMs / 2) this.#resumedMs = clock.now()
      this.#tick()
      this.#deps.ticked()
    })
  }
}

function isSame(some: readonly number[], others: readonly number[]): boolean {
  return some.length === others.length && some.every((one) => others.includes(one))
}
