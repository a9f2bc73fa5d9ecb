// Passivates an entity: persists and stops it, and reactivates it if messages arrived in the meantime.
import { begin } from '../../runtime/begin.ts'
import { closed } from '../../runtime/cell-flags.ts'
import { finish, halt } from '../../runtime/ending.ts'
import { STOPPED, SUPERSEDED } from '../../runtime/exit.ts'
import { besideMessages } from '../../runtime/hook.ts'
import { sleepFactsOf } from './idle.ts'
import { whyAwake } from './may-sleep.ts'
import type { Cell } from '../../runtime/cell.ts'
import type { Exit } from '../../runtime/exit.ts'
import type { SleepCare } from './before-sleep.ts'
import type { AwakeReason } from './may-sleep.ts'
import type { Activation } from './activation.ts'

/** Maximum concurrent passivations. They do not count as active but still use memory. */
export const fallingMax = 1_000

export interface SlumberParts {
  care(): SleepCare
  /** Called when a passivation is cancelled. */
  stays(activation: Activation, reason: AwakeReason): void
}

export class Slumber {
  readonly #parts: SlumberParts
  readonly #falling = new Set<Activation>()

  constructor(parts: SlumberParts) {
    this.#parts = parts
  }

  /** Passivations in progress. */
  get count(): number {
    return this.#falling.size
  }

  /** Passivates an eligible entity and returns whether it succeeded, synchronously if possible. */
  fall(activation: Activation): boolean | Promise<boolean> {
    if (this.#falling.has(activation) || this.#falling.size >= fallingMax) return false
    const { cell, ward, mark } = activation
    this.#falling.add(activation)
    ward.falling++
    const saved = this.#parts.care().beforeSleep(cell)
    if (saved === undefined) this.#end(activation)
    else void this.#endLater(activation, mark, saved)
    if (!this.#falling.has(activation)) return activation.isGone
    return new Promise((resolve) => (activation.whenOver = resolve))
  }

  async #endLater(activation: Activation, mark: number, saved: Promise<void>): Promise<void> {
    let reason: AwakeReason | undefined
    try {
      await saved
      reason = this.#whyAwake(activation, mark)
    } catch {
      // The error is reported where the write was attempted.
      reason = 'unsaved'
    }
    if (!activation.isGone && reason === undefined) this.#end(activation)
    else {
      this.#over(activation)
      if (!activation.isGone && reason !== undefined) this.#parts.stays(activation, reason)
      tell(activation)
    }
  }

  /** Any activity during the save cancels the passivation. */
  #whyAwake(activation: Activation, mark: number): AwakeReason | undefined {
    if (activation.isChanged || mark !== activation.mark) return 'mail'
    return whyAwake(
      sleepFactsOf(activation.cell, (cell) => this.#parts.care().isQuiet(cell)),
      true,
    )
  }

  #end(activation: Activation): void {
    halt(activation.cell, STOPPED, (exit) => {
      this.#over(activation)
      halted(activation, exit)
      tell(activation)
    })
  }

  #over(activation: Activation): void {
    if (this.#falling.delete(activation)) activation.ward.falling--
  }
}

function tell(activation: Activation): void {
  activation.whenOver?.(activation.isGone)
  activation.whenOver = undefined
}

/** Completes the passivation, or reactivates the entity if it has gained messages, offers or watchers. */
function halted({ cell, ward }: Activation, exit: Exit): void {
  const { host } = cell
  if (exit.cause === 'killed') host.supervision.ended(cell, exit)
  else if (cell.isOrdered || (cell.flags & closed) !== 0) finish(cell, STOPPED)
  else if (isWanted(cell)) {
    ward.revived++
    host.events.emit('passivated', cell, SUPERSEDED)
    host.events.emit('activated', cell)
    besideMessages(host, () => begin(cell))
  } else finish(cell, SUPERSEDED, 'passivated')
}

function isWanted(cell: Cell): boolean {
  const rare = cell.rareIfAny
  return !cell.mailbox.isEmpty || (rare?.watchers?.size ?? 0) > 0 || (rare?.offers?.size ?? 0) > 0
}
