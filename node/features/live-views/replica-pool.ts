// Keeps the replicas of large entities between reads, so that a read replays only the records since the last one.
//
// A read gets a lazy copy, so a replica must not advance while it is lent. Reads share a replica that is still current.
// A read that finds only outdated, lent replicas builds another.
import { lazyCopy } from './lazy-copy.ts'
import { largeBytes } from './record-cache.ts'
import type { Alarm } from '../../../runtime/contracts/clock.ts'
import type { AppClock } from '../../platform/app-clock.ts'
import type { CommittedState, LiveEntity, StateReplica } from './state-replica.ts'
import type { CachePool } from '../../platform/memory/cache-pool.ts'

/** Updates by other reads that a read waits for, before it builds a replica of its own. */
const triesMost = 3
const idleMs = 30_000

interface Kept {
  readonly entity: LiveEntity
  readonly replica: StateReplica
  readonly committed: CommittedState
  readonly bytes: number
  readonly expiry: Alarm
  borrowers: number
}

/** Receives the function that ends a loan. */
export type Loans = (() => void)[]

export class ReplicaPool {
  readonly #clock: AppClock
  readonly #pool: CachePool
  readonly #open: (entity: LiveEntity) => StateReplica
  /** By path, the least recently advanced first. */
  readonly #kept = new Map<string, Kept>()
  readonly #updates = new Map<string, Promise<unknown>>()
  #bytes = 0

  constructor(clock: AppClock, pool: CachePool, open: (entity: LiveEntity) => StateReplica) {
    this.#clock = clock
    this.#pool = pool
    this.#open = open
  }

  /** The caller's own copy of the committed state, valid until its loans end. Undefined if none is stored. */
  async borrow(entity: LiveEntity, loans: Loans): Promise<unknown> {
    const { path, definition } = entity
    for (let tries = 0; tries < triesMost; tries++) {
      await this.#updates.get(path)
      const known = this.#kept.get(path)
      if (known?.entity.definition !== definition) break
      const standing = await known.replica.compare()
      // Another read has begun to update it.
      if (this.#kept.get(path) !== known) continue
      if (standing === 'current') return lend(known, loans)
      this.#remove(path)
      const mayAdvance = standing === 'behind' && known.borrowers === 0
      const update = this.#read(entity, mayAdvance ? known.replica : this.#open(entity), loans)
      this.#updates.set(path, Promise.allSettled([update]))
      return await update.finally(() => this.#updates.delete(path))
    }
    return await this.#read(entity, this.#open(entity), loans)
  }

  async #read(entity: LiveEntity, replica: StateReplica, loans: Loans): Promise<unknown> {
    const committed = await replica.read()
    if (!committed.hasData) return undefined
    if (replica.bytes < largeBytes) return committed.state
    return lend(this.#keep(entity, replica, committed), loans)
  }

  #keep(entity: LiveEntity, replica: StateReplica, committed: CommittedState): Kept {
    const expiry = this.#clock.after(idleMs, () => this.#remove(entity.path))
    const kept = { entity, replica, committed, bytes: replica.bytes, expiry, borrowers: 0 }
    this.#remove(entity.path)
    this.#kept.set(entity.path, kept)
    this.#bytes += kept.bytes
    this.#pool.grew(this)
    return kept
  }

  /** Of the records behind the kept replicas. */
  get bytes(): number {
    return this.#bytes
  }

  shrink(bytesMax: number): void {
    for (const path of this.#kept.keys()) if (this.#bytes > bytesMax) this.#remove(path)
  }

  #remove(path: string): void {
    const kept = this.#kept.get(path)
    this.#kept.delete(path)
    this.#bytes -= kept?.bytes ?? 0
    kept?.expiry.cancel()
  }
}

function lend(kept: Kept, loans: Loans): unknown {
  kept.borrowers++
  loans.push(() => kept.borrowers--)
  return lazyCopy(kept.committed.state, { isFrozen: false })
}
