// An active entity, and the per-type LRU list that holds it.
import { Children } from '../../../runtime/cell/children.ts'
import type { Cell } from '../../../runtime/cell/cell.ts'
import type { PassivationBlocker } from './passivation-policy.ts'

export class Activation {
  readonly cell: Cell
  readonly lru: ActivationLru
  previous: Activation | undefined = undefined
  next: Activation | undefined = undefined
  /** When activity was last observed. */
  usedMs: number
  /** The activity counter at that time. */
  mark: number
  isGone = false
  /** Receives the result of a passivation in progress. */
  onPassivated: ((isGone: boolean) => void) | undefined = undefined

  constructor(cell: Cell, lru: ActivationLru, nowMs: number) {
    this.cell = cell
    this.lru = lru
    this.usedMs = nowMs
    this.mark = activityCount(cell)
  }

  get isChanged(): boolean {
    return this.mark !== activityCount(this.cell)
  }
}

/** The activations of one entity type, least recently used first. */
export class ActivationLru {
  readonly name: string
  idleMs: number
  readonly list: Children<Activation> = new Children()
  /** Skipped passivations and evictions, by reason. */
  readonly kept: Map<PassivationBlocker, number> = new Map()
  /** Immediate reactivations caused by messages that arrived during passivation. */
  revived = 0
  /** Passivations in progress, which do not count as active. */
  falling = 0
  sweptMs = 0

  constructor(name: string, idleMs: number) {
    this.name = name
    this.idleMs = idleMs
  }
}

/** A counter that increases with any activity. */
export function activityCount({ accepted, handled, incarnation }: Cell): number {
  return accepted + handled + incarnation
}
