// Activates entities on a multi-threaded node: the main thread assigns a home and asks that thread to start the entity.
import { escapeText } from '../../../runtime/faults/escape.ts'
import { failedExit } from '../../../runtime/protocol/exit.ts'
import { Fault } from '../../../runtime/faults/fault.ts'
import type { Host } from '../../../runtime/cell/cell.ts'
import type { DeadReason } from '../../../runtime/messaging/dead-letters.ts'
import type { Exit } from '../../../runtime/protocol/exit.ts'
import type { Cooldowns } from './cooldown.ts'
import type { EntityType, EntityTypeRegistry } from './entity-types.ts'
import type { ActivationQueue } from './activation-queue.ts'

/** Activation attempts when threads are lost. */
export const activationTriesMax = 3

/** `H` is the type of an entity's home. */
export interface ThreadedActivatorDeps<H> {
  readonly host: Host
  readonly register: EntityTypeRegistry
  readonly cooldowns: Cooldowns
  readonly waiting: ActivationQueue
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
  start(path: string, kind: EntityType): Promise<void>
  /** Assigns a home without starting the entity, if it belongs on a certain worker, and on `thread` if that is given. */
  reserve(path: string, kind: EntityType, thread: number | undefined): boolean
  /** Passivates idle entities of one type or of any. Resolves with the number evicted. */
  evict(name: string | undefined, count: number): Promise<number>
}

interface ActivationRequest<H> {
  readonly path: string
  readonly kind: EntityType
  readonly dueMs: number
  readonly answer: (found: H | DeadReason | undefined) => void
}

export class ThreadedActivator<H> {
  readonly #deps: ThreadedActivatorDeps<H>
  /** Requests waiting for an eviction. */
  #pending: ActivationRequest<H>[] = []
  #isMakingRoom = false

  constructor(deps: ThreadedActivatorDeps<H>) {
    this.#deps = deps
  }

  /** Whether a path is an entity's. */
  owns(path: string): boolean {
    return this.#deps.register.find(path) !== undefined
  }

  /**
   * Calls back with the entity's home, the reason activation failed, or undefined for a non-entity path. Waits up
   * to `waitMs` at the activation limit.
   */
  activate(path: string, waitMs: number, answer: (found: H | DeadReason | undefined) => void): void {
    const { host, register } = this.#deps
    const kind = register.find(path)
    if (kind === undefined) answer(undefined)
    else this.#activate({ path, kind, dueMs: host.clock.now() + waitMs, answer }, activationTriesMax)
  }

  /**
   * Gives an entity that has no home one on its worker, which starts it. Returns false, having done nothing, if the
   * entity does not belong on `thread`, is cooling down or would have to wait for capacity.
   */
  reserve(path: string, thread?: number): boolean {
    const { host, register, cooldowns, reserve } = this.#deps
    const kind = register.find(path)
    if (kind === undefined || !this.#hasRoom(kind) || cooldowns.isCooling(path, host.clock.now()))
      return false
    if (!reserve(path, kind, thread)) return false
    this.#count(kind)
    return true
  }

  /** Called when an entity has stopped or failed to activate. */
  released(path: string, exit: Exit | undefined): void {
    const { host, register, cooldowns, waiting } = this.#deps
    const kind = register.find(path)
    if (kind === undefined) return
    register.add(kind, -1)
    if (exit !== undefined) register.ended(kind, exit)
    if (exit !== undefined) cooldowns.note(path, exit, host.clock.now())
    waiting.scheduleRetry()
  }

  #activate(request: ActivationRequest<H>, triesLeft: number): void {
    const { host, cooldowns, hasHome } = this.#deps
    const { path, kind, answer } = request
    if (hasHome(path)) this.#resolve(request, triesLeft)
    else if (cooldowns.isCooling(path, host.clock.now())) {
      kind.tally.refusedCooling++
      answer('entity-cooling')
    } else if (triesLeft === 0) answer('thread-lost')
    else if (this.#hasRoom(kind)) this.#start(request, triesLeft)
    else {
      this.#pending.push(request)
      void this.#makeRoom()
    }
  }

  #hasRoom(kind: EntityType): boolean {
    return this.#pending.length === 0 && this.#deps.register.checkCapacity(kind) === 'room'
  }

  #count(kind: EntityType): void {
    this.#deps.register.add(kind, 1)
    kind.tally.activated++
  }

  #start(request: ActivationRequest<H>, triesLeft: number): void {
    const { keeps, start } = this.#deps
    const { path, kind } = request
    if (keeps?.(path) === false) {
      request.answer(undefined)
      return
    }
    this.#count(kind)
    // The home is assigned synchronously, before the entity runs.
    void start(path, kind).catch((error: unknown) => this.#notStarted(path, error))
    if (this.#deps.hasHome(path)) this.#resolve(request, triesLeft)
    else this.#activate(request, triesLeft - 1)
  }

  /** A lost thread does not count as an entity failure. */
  #notStarted(path: string, error: unknown): void {
    const { host, cooldowns } = this.#deps
    const fault = Fault.wrap(error, 'start-failed', `Cannot activate "${escapeText(path, 120)}"`)
    if (fault.code === 'thread-lost') return
    // The node is stopping, which is no failure to report.
    if (fault.code !== 'actor-stopped') host.events.emit('failed', { path }, fault)
    cooldowns.note(path, failedExit(fault), host.clock.now())
  }

  #resolve(request: ActivationRequest<H>, triesLeft: number): void {
    this.#deps.resolve(request.path, (home) => {
      if (home === undefined) this.#activate(request, triesLeft - 1)
      else request.answer(home)
    })
  }

  async #makeRoom(): Promise<void> {
    if (this.#isMakingRoom) return
    this.#isMakingRoom = true
    while (this.#serve()) {
      const [first] = this.#pending
      if (first === undefined) break
      const isKindFull = this.#deps.register.checkCapacity(first.kind) === 'kind-full'
      const name = isKindFull ? first.kind.definition.name : undefined
      const wanted = isKindFull ? this.#pending.filter(({ kind }) => kind === first.kind) : this.#pending
      const evicted = await this.#deps.evict(name, wanted.length)
      first.kind.tally.evicted += evicted
      if (evicted === 0) this.#refuse(wanted)
    }
    this.#isMakingRoom = false
  }

  /** Activates as many as capacity allows and returns whether requests remain. */
  #serve(): boolean {
    const pending = this.#pending
    this.#pending = []
    const left = pending.filter((request) => {
      const { hasHome, register } = this.#deps
      if (hasHome(request.path)) this.#resolve(request, activationTriesMax)
      else if (register.checkCapacity(request.kind) === 'room') this.#start(request, activationTriesMax)
      else return true
      return false
    })
    this.#pending = [...left, ...this.#pending]
    return this.#pending.length > 0
  }

  /** Nothing could be evicted: queues requests that can wait and rejects the rest. */
  #refuse(requests: readonly ActivationRequest<H>[]): void {
    const { host, waiting } = this.#deps
    const nowMs = host.clock.now()
    const refused = new Set(requests)
    this.#pending = this.#pending.filter((request) => !refused.has(request))
    for (const wish of requests) {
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
            this.#activate(wish, activationTriesMax)
            return true
          },
          expire,
        })
    }
  }
}
