// Dials seeds and known peers with backoff until this node is connected to its cluster.
import { redialMs } from '../../transports/session/backoff.ts'
import type { Alarm, Clock } from '../../runtime/clock.ts'
import type { Random } from '../../runtime/random.ts'
import type { DialTarget } from '../../runtime/transport.ts'

/** Poll interval for the target list. */
export const seekEveryMs = 500

export interface SeekerParts {
  readonly clock: Clock
  readonly random: Random
  /** Nodes to dial, excluding connected ones. */
  targets(): readonly DialTarget[]
  /** @throws {Fault} `peer-unreachable` `peer-refused` */
  meet(target: DialTarget): Promise<unknown>
}

interface Search {
  failures: number
  dueMs: number
  isUnderWay: boolean
}

export class Seeker {
  readonly #parts: SeekerParts
  readonly #searches = new Map<string, Search>()
  #alarm: Alarm | undefined = undefined
  #isClosed = false
  /** The last failure per target, for diagnostics. */
  readonly failures: Map<string, unknown> = new Map()

  constructor(parts: SeekerParts) {
    this.#parts = parts
  }

  start(): void {
    if (this.#isClosed) return
    const { clock } = this.#parts
    const targets = this.#parts.targets()
    for (const target of targets) void this.#seek(target)
    const wanted = new Set(targets.map(keyOf))
    for (const key of this.#searches.keys()) {
      if (wanted.has(key)) continue
      this.#searches.delete(key)
      this.failures.delete(key)
    }
    this.#alarm = clock.alarm(clock.now() + seekEveryMs, () => this.start())
  }

  close(): void {
    this.#isClosed = true
    this.#alarm?.cancel()
  }

  async #seek(target: DialTarget): Promise<void> {
    const { clock, random, meet } = this.#parts
    const key = keyOf(target)
    const search = this.#searches.get(key) ?? { failures: 0, dueMs: 0, isUnderWay: false }
    this.#searches.set(key, search)
    if (search.isUnderWay || clock.now() < search.dueMs) return
    search.isUnderWay = true
    try {
      await meet(target)
      search.failures = 0
      this.failures.delete(key)
    } catch (fault) {
      // An entry for a removed target would leak.
      if (this.#searches.get(key) === search) this.failures.set(key, fault)
      search.failures++
    } finally {
      search.isUnderWay = false
      search.dueMs = clock.now() + redialMs(search.failures, random)
    }
  }
}

function keyOf({ peer, addresses }: DialTarget): string {
  return peer ?? addresses.join(' ')
}
