// Counts of a queue's holders, so that an admission need not scan them. They are derived from the state, and not stored.

export interface CountedHolder {
  readonly id: string
  readonly key: string
  readonly isStarted: boolean
  readonly leaseEndMs?: number
}

export interface SlotCount {
  running: number
  unstarted: number
}

export class HolderCounts {
  readonly overall: SlotCount = { running: 0, unstarted: 0 }
  readonly byKey: Map<string, SlotCount> = new Map()
  /** When the lease of each lingering slot ends. */
  readonly leaseEndsMs: Map<string, number> = new Map()

  count({ id, key, isStarted, leaseEndMs }: CountedHolder, change: 1 | -1): void {
    const ofKey = this.byKey.get(key) ?? { running: 0, unstarted: 0 }
    for (const slots of [this.overall, ofKey]) {
      slots.running += change
      if (!isStarted) slots.unstarted += change
    }
    if (ofKey.running === 0) this.byKey.delete(key)
    else this.byKey.set(key, ofKey)
    if (change === 1 && leaseEndMs !== undefined) this.leaseEndsMs.set(id, leaseEndMs)
    else this.leaseEndsMs.delete(id)
  }
}

const counted = new WeakMap<object, HolderCounts>()

export function countsOf(holders: ReadonlyMap<string, CountedHolder>): HolderCounts {
  let counts = counted.get(holders)
  if (counts === undefined) {
    counts = new HolderCounts()
    for (const holder of holders.values()) counts.count(holder, 1)
    counted.set(holders, counts)
  }
  return counts
}

/** Every change of the holders goes through this. @param next undefined removes the holder */
export function setHolder<H extends CountedHolder>(
  holders: Map<string, H>,
  id: string,
  next: H | undefined,
): void {
  const [counts, previous] = [countsOf(holders), holders.get(id)]
  if (previous !== undefined) counts.count(previous, -1)
  if (next === undefined) holders.delete(id)
  else {
    counts.count(next, 1)
    holders.set(id, next)
  }
}
