// ReadIndex: the leader confirms its leadership before reporting the commit index.

/** Reads that wait for a quorum. */
export const readsWaitingMax = 8_192

interface WaitingRead {
  readonly from: number
  readonly id: number
  /** Undefined until the leader has committed an entry in its term. */
  index: number | undefined
  /** Only acknowledgements of this round or later confirm the read. */
  round: number
}

/** The leader state needed to confirm reads. */
export interface ReadView {
  readonly commit: number
  readonly isStarted: boolean
  readonly hasLease: boolean
  /** The round of the next message. */
  readonly nextRound: number
  /** The highest round that a quorum has answered. */
  readonly quorumRound: number
}

export interface ReadAnswer {
  readonly to: number
  readonly id: number
  readonly index: number
}

export class ReadIndex {
  #waiting: WaitingRead[] = []
  /** Whether pending reads need a heartbeat round. */
  needsRound = false

  get count(): number {
    return this.#waiting.length
  }

  /** Drops a read at the limit; its sender retries. */
  ask(from: number, id: number): void {
    if (this.#waiting.length < readsWaitingMax)
      this.#waiting.push({ from, id, index: undefined, round: Infinity })
  }

  /** Rules 15 and 16. @returns the newly confirmed reads */
  answers(view: ReadView): ReadAnswer[] {
    if (this.#waiting.length === 0 || !view.isStarted) return []
    for (const read of this.#waiting) {
      if (read.index !== undefined) continue
      read.index = view.commit
      read.round = view.nextRound
      this.needsRound ||= !view.hasLease
    }
    const isReady = (read: WaitingRead): boolean => view.hasLease || view.quorumRound >= read.round
    const ready = this.#waiting.filter((read) => isReady(read))
    if (ready.length > 0) this.#waiting = this.#waiting.filter((read) => !isReady(read))
    return ready.map(({ from, id, index }) => ({ to: from, id, index: index ?? view.commit }))
  }
}
