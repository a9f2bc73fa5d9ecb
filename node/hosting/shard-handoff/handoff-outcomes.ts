// Tells both nodes of a handoff how it has ended. They read the same log, so only one of them delivers its mail.
import type { ClusterFacts, Shard } from '../../../runtime/cluster/state/cluster-facts.ts'

/** This node's replica of the cluster's state. */
export interface WatchedFacts {
  readonly facts: ClusterFacts
  watch(changed: () => void, snapshotInstalled: () => void): unknown
}

/**
 * `unknown`: a snapshot has skipped both the end of the handoff and a later change of the shard's writer. A member
 * stays the writer until it hands off or ends, so a node that is still a member has nothing to deliver then.
 */
export type HandoffOutcome = 'completed' | 'cancelled' | 'unknown'
export type OutcomeListener = (outcome: HandoffOutcome) => void

/** A shard's entry while the handoff is under way. */
type Handoff = Pick<Shard, 'shard' | 'epoch'>

export class HandoffOutcomes {
  readonly #replica: WatchedFacts
  readonly #open = new Map<string, { readonly handoff: Handoff; readonly listeners: OutcomeListener[] }>()

  /** Create it before any watcher of the replica that activates entities, so that they find their mail. */
  constructor(replica: WatchedFacts) {
    this.#replica = replica
    replica.watch(
      () => this.#report(false),
      () => this.#report(true),
    )
  }

  /** Calls `listener` once, and at once if the handoff has ended. A cancellation calls the latest listener first. */
  whenEnded(handoff: Handoff, listener: OutcomeListener): void {
    const outcome = this.#outcomeOf(handoff, false)
    if (outcome !== undefined) return listener(outcome)
    const key = `${handoff.shard} ${handoff.epoch}`
    const open = this.#open.get(key) ?? { handoff, listeners: [] }
    this.#open.set(key, open)
    open.listeners.push(listener)
  }

  #report(hasSkipped: boolean): void {
    for (const [key, { handoff, listeners }] of this.#open) {
      const outcome = this.#outcomeOf(handoff, hasSkipped)
      if (outcome === undefined) continue
      this.#open.delete(key)
      for (const listener of outcome === 'cancelled' ? listeners.toReversed() : listeners) listener(outcome)
    }
  }

  #outcomeOf({ shard, epoch }: Handoff, hasSkipped: boolean): HandoffOutcome | undefined {
    const now = this.#replica.facts.shards()[shard]
    if (now === undefined || now.epoch < epoch) return undefined
    if (now.epoch === epoch) return now.from === 0 ? 'completed' : undefined
    const { writerEpoch = 0 } = now
    if (writerEpoch === epoch) return 'completed'
    return writerEpoch > epoch && hasSkipped ? 'unknown' : 'cancelled'
  }
}
