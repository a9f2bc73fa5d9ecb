// An active entity, and the per-type LRU list that holds it.
import { Children } from '../../runtime/children.ts'
import type { Cell } from '../../runtime/cell.ts'
import type { AwakeReason } from './may-sleep.ts'

export class Activation {
  readonly cell: Cell
  readonly ward: Ward
  previous: Activation | undefined = undefined
  next: Activation | undefined = undefined
  /** When activity was last observed. */
  usedMs: number
  /** The activity counter at that time. */
  mark: number
  isGone = false
  /** Receives the result of a passivation in progress. */
  whenOver: ((isGone: boolean) => void) | undefined = undefined

  constructor(cell: Cell, ward: Ward, nowMs: number) {
    this.cell = cell
    this.ward = ward
    this.usedMs = nowMs
    this.mark = markOf(cell)
  }

  get isChanged(): boolean {
    return this.mark !== markOf(this.cell)
  }
}

/** The activations of one entity type, least recently used first. */
export class Ward {
  readonly name: string
  idleMs: number
  readonly list: Children<Activation> = new Children()
  /** Skipped passivations and evictions, by reason. */
  readonly kept: Map<AwakeReason, number> = new Map()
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
export function markOf({ accepted, handled, life }: Cell): number {
  return accepted + handled + life
}
