// Decides which asks are visits. docs/internals/write-path.md explains what a visit is.
import { textHash } from '../../../../runtime/cluster/placement/text-hash.ts'
import { accessCheckIn, callName, messageName } from '../../../../runtime/protocol/call-message.ts'
import { importName, onceName } from '../../../../runtime/protocol/system-messages.ts'
import type { ActorDefinition } from '../../../../runtime/definitions/definition.ts'
import type { Message } from '../../../../runtime/protocol/call-message.ts'
import type { EntityType } from '../entity-types.ts'

/** Counts for one minute. No result depends on them. */
export interface VisitPolicy {
  /** A node activates this many entities before it visits any, so a quiet node keeps what it has used. */
  readonly activationsFirst: number
  /** After this many visits, the next ask activates the entity. */
  readonly visitsMax: number
}

/** The default. Tests can change it for every node in their process. */
export const visitPolicy: VisitPolicy = { activationsFirst: 256, visitsMax: 4 }
export const alwaysVisit: VisitPolicy = { activationsFirst: 0, visitsMax: Infinity }
export const neverVisit: VisitPolicy = { activationsFirst: Infinity, visitsMax: 0 }

const countedMs = 60_000
const slots = 65_536
/** The last bits of a slot count the visits, and the others are those of the path's hash. */
const countMask = 0xff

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

export class VisitCounter {
  readonly #policy: VisitPolicy
  #counts: Int32Array | undefined = undefined
  #activations = 0
  #endMs = -Infinity

  constructor(policy: VisitPolicy) {
    this.#policy = policy
  }

  /** Counts an ask of an inactive entity, and returns whether it is to be a visit. */
  admits(path: string, nowMs: number): boolean {
    if (nowMs >= this.#endMs) {
      this.#counts?.fill(0)
      this.#activations = 0
      this.#endMs = nowMs + countedMs
    }
    if (this.#activations++ < this.#policy.activationsFirst) return false
    const counts = (this.#counts ??= new Int32Array(slots))
    const hash = textHash(path)
    const slot = (hash >>> 8) & (slots - 1)
    const known = counts[slot] ?? 0
    const count = ((known ^ hash) & ~countMask) === 0 ? known & countMask : 0
    if (count >= this.#policy.visitsMax) return false
    counts[slot] = (hash & ~countMask) | Math.min(count + 1, countMask)
    return true
  }
}
