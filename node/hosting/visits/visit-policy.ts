// Decides which asks are visits. docs/internals/write-path.md explains what a visit is.
import { BloomFilter } from '../../../runtime/base/bloom-filter.ts'
import { textHash } from '../../../runtime/cluster/placement/text-hash.ts'
import { accessCheckIn, callName, messageName } from '../../../runtime/protocol/call-message.ts'
import { importName, onceName } from '../../../runtime/protocol/system-messages.ts'
import { idleMsDefault } from '../entities/entity-options.ts'
import type { ActorDefinition } from '../../../runtime/definitions/definition.ts'
import type { Message } from '../../../runtime/protocol/call-message.ts'
import type { EntityType } from '../entities/entity-types.ts'

/** No result depends on it. */
export interface VisitPolicy {
  /** In each minute, a node activates this many entities before it visits any, so a quiet node keeps what it has used. */
  readonly activationsFirst: number
  /** After this many visits in quick succession, the next ask activates the entity. */
  readonly visitsMax: number
  /** The same in a cluster, where loading an entity is most of a visit's cost. */
  readonly visitsMaxInCluster: number
}

/** The default. Tests can change it for every node in their process. */
export const visitPolicy: VisitPolicy = { activationsFirst: 256, visitsMax: 2, visitsMaxInCluster: 1 }
export const alwaysVisit: VisitPolicy = {
  activationsFirst: 0,
  visitsMax: Infinity,
  visitsMaxInCluster: Infinity,
}
export const neverVisit: VisitPolicy = { activationsFirst: Infinity, visitsMax: 0, visitsMaxInCluster: 0 }

const periodMs = idleMsDefault

/** Whether an activation or a passivation does more than load or drop the state. A workflow's start resumes its run. */
export function hasStartOrStopCode({ isRoom, resources, spec }: ActorDefinition): boolean {
  const hasHook = (spec.started ?? spec.recovered ?? spec.stopping) !== undefined
  return hasHook || isRoom || resources.length > 0 || spec.checksEvents === true
}

/** Whether the app can tell only by the time that the entity has passivated after this message. */
export function suitsVisit({ definition, rules }: EntityType, message: Message): boolean {
  if (!rules.leavesEarly || !definition.isAtomic || hasStartOrStopCode(definition)) return false
  // The message that an access rule has checked follows at once.
  if (message.name === callName && accessCheckIn(message.payload) !== undefined) return false
  const name = messageName(message)
  return definition.on.handlers.has(name) || name === onceName || name === importName
}

/**
 * Remembers each visit for one to two periods. It never forgets one earlier, because an entity whose asks come less than
 * `idleMs` apart would then be loaded for every one of them.
 */
export class VisitCounter {
  readonly #policy: VisitPolicy
  /** Each has an entry for a path and the number of its visit. */
  #current = new BloomFilter()
  #previous = new BloomFilter()
  #activations = 0
  #endMs = -Infinity

  constructor(policy: VisitPolicy) {
    this.#policy = policy
  }

  /** Counts an ask of an inactive entity, and returns whether it is to be a visit. */
  admits(path: string, nowMs: number, isInCluster: boolean = false): boolean {
    if (nowMs >= this.#endMs) this.#beginPeriod(nowMs)
    if (this.#activations++ < this.#policy.activationsFirst) return false
    const visitsMax = isInCluster ? this.#policy.visitsMaxInCluster : this.#policy.visitsMax
    if (visitsMax === Infinity) return true
    const hash = textHash(path)
    let visits = visitsMax
    while (visits > 0 && this.#lacks(hash, visits)) visits--
    if (visits === visitsMax) return false
    this.#current.add(hash + visits + 1, secondHash(hash))
    return true
  }

  #beginPeriod(nowMs: number): void {
    this.#previous = nowMs < this.#endMs + periodMs ? this.#current : new BloomFilter()
    this.#current = new BloomFilter()
    this.#activations = 0
    this.#endMs = nowMs + periodMs
  }

  #lacks(hash: number, visit: number): boolean {
    const second = secondHash(hash)
    return this.#current.lacks(hash + visit, second) && this.#previous.lacks(hash + visit, second)
  }
}

function secondHash(hash: number): number {
  return Math.imul(hash ^ (hash >>> 16), 0x9e_37_79_b1) >>> 8
}
