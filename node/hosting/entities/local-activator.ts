// Activates entities synchronously, on delivery, on a single-threaded node.
import { Cell } from '../../../runtime/cell/cell.ts'
import { absent, ended } from '../../../runtime/cell/cell-flags.ts'
import { Fault } from '../../../runtime/faults/fault.ts'
import { failedExit, STOPPED } from '../../../runtime/protocol/exit.ts'
import { activate } from '../../../runtime/lifecycle/spawn.ts'
import { deadLetterFault } from '../../../runtime/messaging/router.ts'
import { lastExit } from '../../../runtime/messaging/watches.ts'
import { evictScanMax } from './activation-table.ts'
import { keyOf } from './entity-types.ts'
import { offersFull } from './activation-queue.ts'
import type { Activator } from '../../../runtime/contracts/activator.ts'
import type { DeadReason } from '../../../runtime/messaging/dead-letters.ts'
import type { Exit } from '../../../runtime/protocol/exit.ts'
import type { Runtime } from '../../../runtime/runtime.ts'
import type { Cooldowns } from './cooldown.ts'
import type { EntityType, EntityTypeRegistry } from './entity-types.ts'
import type { ActivationTable } from './activation-table.ts'
import type { ActivationQueue } from './activation-queue.ts'

export interface LocalActivatorDeps {
  readonly runtime: Runtime
  readonly register: EntityTypeRegistry
  readonly activations: ActivationTable
  readonly cooldowns: Cooldowns
  readonly waiting: ActivationQueue
}

export class LocalActivator implements Activator<Cell> {
  readonly #deps: LocalActivatorDeps

  constructor(deps: LocalActivatorDeps) {
    this.#deps = deps
    deps.activations.onRemoved = (cell) => {
      const kind = deps.register.get(cell.definition.name)
      if (kind !== undefined) this.#ended(kind, cell.path, lastExit(cell))
    }
  }

  activate(path: string): Cell | DeadReason | undefined {
    const kind = this.#deps.register.find(path)
    if (kind === undefined) return undefined
    const found = this.#attempt(kind, path)
    if (found === 'entities-full') kind.tally.refusedFull++
    else if (found === 'entity-cooling') kind.tally.refusedCooling++
    return found
  }

  async activateWhenAvailable(
    path: string,
    timeoutMs: number,
    found: (awake: Cell) => Promise<void>,
  ): Promise<void> {
    const { waiting, register, runtime } = this.#deps
    const kind = register.find(path)
    const now = kind !== undefined && waiting.has(path) ? 'entities-full' : kind && this.#attempt(kind, path)
    if (now instanceof Cell) return await found(now)
    const message = { to: { path }, name: 'offer' }
    if (kind === undefined || now !== 'entities-full') throw deadLetterFault(message, now ?? 'actor-unknown')
    if (waiting.isFull) throw offersFull(path, waiting.count)
    return await new Promise<void>((resolve, reject) => {
      waiting.add({
        path,
        dueMs: runtime.host.clock.now() + timeoutMs,
        attempt: () => {
          const next = this.#attempt(kind, path)
          if (next === 'entities-full') return false
          if (next instanceof Cell) resolve(found(next))
          else reject(deadLetterFault(message, next))
          return true
        },
        expire: () => {
          kind.tally.refusedFull++
          reject(deadLetterFault(message, 'entities-full'))
        },
      })
    })
  }

  #attempt(kind: EntityType, path: string): Cell | DeadReason {
    const { cooldowns, runtime } = this.#deps
    const living = this.#living(path)
    if (living !== undefined) return living
    if (cooldowns.isCooling(path, runtime.host.clock.now())) return 'entity-cooling'
    const isRoom = this.#makeRoom(kind)
    // An evicted entity's stop hook may have activated this one.
    return this.#living(path) ?? (isRoom ? this.#activate(kind, path) : 'entities-full')
  }

  #living(path: string): Cell | undefined {
    const cell = this.#deps.runtime.host.registry.get(path)
    return cell !== undefined && (cell.flags & absent) === 0 ? cell : undefined
  }

  #activate(kind: EntityType, path: string): Cell | DeadReason {
    const { register, activations, runtime } = this.#deps
    const { definition, rules, tally } = kind
    let cell: Cell
    register.add(kind, 1)
    try {
      cell = activate(runtime.guardian, { definition, options: path, args: [keyOf(path)] })
    } catch (error) {
      const fault = Fault.wrap(error, 'start-failed', `Cannot activate "${path}"`)
      this.#ended(kind, path, fault.code === 'actor-stopped' ? STOPPED : failedExit(fault))
      return fault.code === 'actor-stopped' ? 'actor-stopped' : 'actor-failed'
    }
    tally.activated++
    if ((cell.flags & ended) !== 0) {
      this.#ended(kind, path, lastExit(cell))
      return 'actor-failed'
    }
    activations.admit(cell, rules.idleMs, rules.leavesEarly)
    // Deliver queued offers before any new ones.
    this.#deps.waiting.serve(path)
    return cell
  }

  #ended(kind: EntityType, path: string, exit: Exit): void {
    const { register, cooldowns, runtime, waiting } = this.#deps
    register.add(kind, -1)
    register.ended(kind, exit)
    cooldowns.note(path, exit, runtime.host.clock.now())
    waiting.scheduleRetry()
  }

  /** Evicts the least recently used idle entity if needed. */
  #makeRoom(kind: EntityType): boolean {
    const { register, activations } = this.#deps
    const { name } = kind.definition
    // An entity that is reactivated immediately frees no capacity.
    for (let tries = evictScanMax; tries > 0; tries--) {
      const room = register.checkCapacity(kind, activations.passivatingCounts(name))
      if (room === 'room') return true
      if (room === 'memory-full') return false
      const { now, later } = activations.evict(room === 'kind-full' ? name : undefined, 1)
      if (now + later.length === 0) return false
      kind.tally.evicted++
    }
    return false
  }
}
