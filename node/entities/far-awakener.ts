// Activates entities on a multi-threaded node: the main thread assigns a home and asks that thread to start the entity.
import { escapeText } from '../../runtime/escape.ts'
import { failedExit } from '../../runtime/exit.ts'
import { Fault } from '../../runtime/fault.ts'
import type { Host } from '../../runtime/cell.ts'
import type { DeadReason } from '../../runtime/dead-letters.ts'
import type { Exit } from '../../runtime/exit.ts'
import type { Cooldowns } from './cooldown.ts'
import type { EntityKind, EntityRegister } from './register.ts'
import type { WaitingRoom } from './waiting-room.ts'

/** Activation attempts when threads are lost. */
export const wakeTriesMax = 3

/** `H` is the type of an entity's home. */
export interface FarAwakenerParts<H> {
  readonly host: Host
  readonly register: EntityRegister
  readonly cooldowns: Cooldowns
  readonly waiting: WaitingRoom
  /** Calls back with the path's home once it is settled, or undefined if there is none. */
  resolve(path: string, answer: (home: H | undefined) => void): void
  /** Whether it has a home, settled or not. */
  hasHome(path: string): boolean
  /** Whether this node may activate the entity now; default true. */
  keeps?(path: string): boolean
  /**
   * Assigns a home synchronously, then starts the entity; rejects if the start fails. @throws {Fault} if placement
   * fails
   */
  start(path: string, kind: EntityKind): Promise<void>
  /** Passivates idle entities of one type or of any. Resolves with the number evicted. */
  evict(name: string | undefined, count: number): Promise<number>
}

interface Wish<H> {
  readonly path: string
  readonly kind: EntityKind
  readonly dueMs: number
  readonly answer: (found: H | DeadReason | undefined) => void
}

export class FarAwakener<H> {
  readonly #parts: FarAwakenerParts<H>
  /** Requests waiting for an eviction. */
  #crowd: Wish<H>[] = []
  #isMakingRoom = false

  constructor(parts: FarAwakenerParts<H>) {
    this.#parts = parts
  }

  /** Whether a path is an entity's. */
  owns(path: string): boolean {
    return this.#parts.register.find(path) !== undefined
  }

  /**
   * Calls back with the entity's home, the reason activation failed, or undefined for a non-entity path. Waits up
   * to `waitMs` at the activation limit.
   */
  awaken(path: string, waitMs: number, answer: (found: H | DeadReason | undefined) => void): void {
    const { host, register } = this.#parts
    const kind = register.find(path)
    if (kind === undefined) answer(undefined)
    else this.#wake({ path, kind, dueMs: host.clock.now() + waitMs, answer }, wakeTriesMax)
  }

  /** Called when an entity has stopped or failed to activate. */
  released(path: string, exit: Exit | undefined): void {
    const { host, register, cooldowns, waiting } = this.#parts
    const kind = register.find(path)
    if (kind === undefined) return
    register.add(kind, -1)
    if (exit !== undefined) register.ended(kind, exit)
    if (exit !== undefined) cooldowns.note(path, exit, host.clock.now())
    waiting.stir()
  }

  #wake(wish: Wish<H>, triesLeft: number): void {
    const { host, cooldowns, register, hasHome } = this.#parts
    const { path, kind, answer } = wish
    if (hasHome(path)) this.#resolve(wish, triesLeft)
    else if (cooldowns.isCooling(path, host.clock.now())) {
      kind.tally.refusedCooling++
      answer('entity-cooling')
    } else if (triesLeft === 0) answer('actor-failed')
    else if (this.#crowd.length === 0 && register.roomFor(kind) === 'room') this.#start(wish, triesLeft)
    else {
      this.#crowd.push(wish)
      void this.#makeRoom()
    }
  }

  #start(wish: Wish<H>, triesLeft: number): void {
    const { register, start, keeps } = this.#parts
    const { path, kind } = wish
    if (keeps?.(path) === false) {
      wish.answer(undefined)
      return
    }
    register.add(kind, 1)
    kind.tally.activated++
    // The home is assigned synchronously, before the entity runs.
    void start(path, kind).catch((error: unknown) => this.#notStarted(path, error))
    if (this.#parts.hasHome(path)) this.#resolve(wish, triesLeft)
    else this.#wake(wish, triesLeft - 1)
  }

  /** A lost thread does not count as an entity failure. */
  #notStarted(path: string, error: unknown): void {
    const { host, cooldowns } = this.#parts
    const fault = Fault.wrap(error, 'start-failed', `Cannot activate "${escapeText(path, 120)}"`)
    if (fault.code === 'thread-lost') return
    host.events.emit('failed', { path }, fault)
    cooldowns.note(path, failedExit(fault), host.clock.now())
  }

  #resolve(wish: Wish<H>, triesLeft: number): void {
    this.#parts.resolve(wish.path, (home) => {
      if (home === undefined) this.#wake(wish, triesLeft - 1)
      else wish.answer(home)
    })
  }

  async #makeRoom(): Promise<void> {
    if (this.#isMakingRoom) return
    this.#isMakingRoom = true
    while (this.#serve()) {
      const [first] = this.#crowd
      if (first === undefined) break
      const isKindFull = this.#parts.register.roomFor(first.kind) === 'kind-full'
      const name = isKindFull ? first.kind.definition.name : undefined
      const wanted = isKindFull ? this.#crowd.filter(({ kind }) => kind === first.kind) : this.#crowd
      const evicted = await this.#parts.evict(name, wanted.length)
      first.kind.tally.evicted += evicted
      if (evicted === 0) this.#refuse(wanted)
    }
    this.#isMakingRoom = false
  }

  /** Activates as many as capacity allows and returns whether requests remain. */
  #serve(): boolean {
    const crowd = this.#crowd
    this.#crowd = []
    const left = crowd.filter((wish) => {
      const { hasHome, register } = this.#parts
      if (hasHome(wish.path)) this.#resolve(wish, wakeTriesMax)
      else if (register.roomFor(wish.kind) === 'room') this.#start(wish, wakeTriesMax)
      else return true
      return false
    })
    this.#crowd = [...left, ...this.#crowd]
    return this.#crowd.length > 0
  }

  /** Nothing could be evicted: queues requests that can wait and rejects the rest. */
  #refuse(wishes: readonly Wish<H>[]): void {
    const { host, waiting } = this.#parts
    const nowMs = host.clock.now()
    const refused = new Set(wishes)
    this.#crowd = this.#crowd.filter((wish) => !refused.has(wish))
    for (const wish of wishes) {
      const { path, kind, dueMs, answer } = wish
      const expire = (): void => {
        kind.tally.refusedFull++
        answer('entities-full')
      }
      if (dueMs <= nowMs || waiting.isFull) expire()
      else
        waiting.add({
          path,
          dueMs,
          // The request is queued again if there is still no capacity.
          attempt: () => {
            this.#wake(wish, wakeTriesMax)
            return true
          },
          expire,
        })
    }
  }
}
