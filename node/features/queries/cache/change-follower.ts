// How a node learns of writes before it answers from a cache. docs/internals/queries.md explains the protocol.
import { changesPerCheck, typeOf } from '../indexes/entity-write.ts'
import type { CheckResult, WriteListener } from '../indexes/entity-write.ts'

/** A type that changes this often without being read is not worth following. */
const unreadChangesMost = 1_000

/** The entities that a caller is about to read. */
export interface ReadScope {
  /** Undefined for all entities of the type. */
  readonly paths?: readonly string[] | undefined
  /** A check that began this long ago will do. */
  readonly staleMs?: number
}

export interface ChangeFollower {
  /**
   * Reports every write in the scope that was acknowledged before the call to the type's listeners.
   * @returns false if that is not possible now; the caller must then read without its cache
   */
  check(type: string, scope: ReadScope): Promise<boolean>
  /** Whether later checks will report all writes that a read which starts now might miss. */
  covers(type: string, scope: ReadScope): boolean
  /**
   * On a shared store: call when a read has ended. The function returns true once a later check has finished. All writes
   * that are reported from then on were committed after the read, so the read has not seen them.
   */
  afterRead?(): () => boolean
}

/** One uninterrupted period in which a type is followed. */
export interface Following {
  unreadChanges: number
}

/** The types that checks ask about, and their listeners. */
export class FollowedTypes {
  readonly #listeners = new Map<string, WriteListener[]>()
  /** Replaced at each change, so that a check can remember which types it has asked about. */
  #current: ReadonlyMap<string, Following> = new Map()

  get current(): ReadonlyMap<string, Following> {
    return this.#current
  }

  listen(type: string, listener: WriteListener): void {
    this.#listeners.set(type, [...(this.#listeners.get(type) ?? []), listener])
  }

  /** Call for each read. */
  follow(type: string): Following {
    let following = this.#current.get(type)
    if (following === undefined) {
      following = { unreadChanges: 0 }
      this.#current = new Map(this.#current).set(type, following)
      this.reset(type)
    }
    following.unreadChanges = 0
    return following
  }

  /** @param asked the value of `current` when the check began */
  report(asked: ReadonlyMap<string, Following>, { writes, overflowed }: CheckResult): void {
    // The check has passed over the writes of a type that was added while it ran.
    if (asked !== this.#current)
      for (const type of this.#current.keys()) if (!asked.has(type)) this.reset(type)
    for (const type of overflowed) {
      this.reset(type)
      this.#count(type, changesPerCheck)
    }
    for (const write of writes) {
      const type = typeOf(write.path)
      for (const listener of this.#listeners.get(type) ?? []) listener.written(write)
      this.#count(type, 1)
    }
  }

  reset(type: string): void {
    for (const listener of this.#listeners.get(type) ?? []) listener.reset()
  }

  resetAll(): void {
    for (const type of this.#listeners.keys()) this.reset(type)
  }

  #count(type: string, changes: number): void {
    const following = this.#current.get(type)
    if (following === undefined || (following.unreadChanges += changes) <= unreadChangesMost) return
    this.#current = new Map([...this.#current].filter(([other]) => other !== type))
    this.reset(type)
  }
}
