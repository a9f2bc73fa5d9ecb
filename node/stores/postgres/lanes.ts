// Which connections each kind of work uses, so that a large read cannot delay a lease renewal or a write.

/** Connections to PostgreSQL of one node, apart from those that it opens for untrusted nodes. */
export const storeConnectionsMax = 8

interface PoolSpec {
  readonly connections: number
  /** A lease depends on it, so it uses the store's `lease_url` if there is one. */
  readonly isForLeases?: true
}

interface LaneSpec {
  readonly pool: PoolName
  readonly timeoutMs: number
  /** How many of its pool's connections it may use at once; by default all. */
  readonly share?: number
}

export type PoolName = Exclude<Lane, 'index'>
export type Lane =
  | 'lease'
  | 'council'
  | 'councilRead'
  | 'write'
  | 'check'
  | 'read'
  | 'index'
  | 'proxiedLease'
  | 'proxiedCouncil'
  | 'proxiedJournal'

/** Connections are opened on demand. */
export const pools: Readonly<Record<PoolName, PoolSpec>> = {
  lease: { connections: 1, isForLeases: true },
  council: { connections: 1 },
  // A renewal counts only once the log is read, so that read must not queue behind the commits of proposals.
  councilRead: { connections: 1, isForLeases: true },
  write: { connections: 1 },
  check: { connections: 1 },
  read: { connections: 3 },
  // For untrusted nodes.
  proxiedLease: { connections: 2, isForLeases: true },
  proxiedCouncil: { connections: 1 },
  proxiedJournal: { connections: 2 },
}

export const lanes: Readonly<Record<Lane, LaneSpec>> = {
  lease: { pool: 'lease', timeoutMs: 5_000 },
  council: { pool: 'council', timeoutMs: 15_000 },
  councilRead: { pool: 'councilRead', timeoutMs: 15_000 },
  write: { pool: 'write', timeoutMs: 30_000 },
  check: { pool: 'check', timeoutMs: 30_000 },
  read: { pool: 'read', timeoutMs: 30_000 },
  // Slow queries leave one connection for loading entities.
  index: { pool: 'read', timeoutMs: 60_000, share: 2 },
  proxiedLease: { pool: 'proxiedLease', timeoutMs: 5_000 },
  proxiedCouncil: { pool: 'proxiedCouncil', timeoutMs: 15_000 },
  proxiedJournal: { pool: 'proxiedJournal', timeoutMs: 30_000 },
}

/** Limits how many statements of a lane run at once. The others wait in order. */
export class LaneShare {
  readonly #waiting = new Set<() => void>()
  #free: number

  constructor(connections: number) {
    this.#free = connections
  }

  async run<T>(task: () => Promise<T>, waitMsMax: number): Promise<T> {
    if (this.#free > 0) this.#free--
    else await this.#turn(waitMsMax)
    try {
      return await task()
    } finally {
      const [next] = this.#waiting
      if (next === undefined) this.#free++
      else next()
    }
  }

  #turn(waitMsMax: number): Promise<void> {
    return new Promise((resolve, reject) => {
      const start = (): void => {
        this.#waiting.delete(start)
        clearTimeout(timer)
        resolve()
      }
      const timer = setTimeout(() => {
        this.#waiting.delete(start)
        reject(new Error(`other queries have used this node's connections for ${waitMsMax} ms`))
      }, waitMsMax)
      this.#waiting.add(start)
    })
  }
}
