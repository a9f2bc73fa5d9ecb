// Passivates an entity: persists and stops it, and reactivates it if messages arrived in the meantime.
import { startIncarnation } from '../../../runtime/lifecycle/start.ts'
import { closed } from '../../../runtime/cell/cell-flags.ts'
import { finish, halt } from '../../../runtime/lifecycle/termination.ts'
import { STOPPED, SUPERSEDED } from '../../../runtime/protocol/exit.ts'
import { withoutMessageContext } from '../../../runtime/cell/hook.ts'
import { passivationInputOf, passivationBlocker } from './passivation-policy.ts'
import type { Cell } from '../../../runtime/cell/cell.ts'
import type { Exit } from '../../../runtime/protocol/exit.ts'
import type { PassivationHooks } from './passivation-hooks.ts'
import type { PassivationBlocker } from './passivation-policy.ts'
import type { Activation } from './activation.ts'

/** Maximum concurrent passivations. They do not count as active but still use memory. */
export const passivatingMax = 1_000

export interface PassivatorDeps {
  hooks(): PassivationHooks
  /** Called when a passivation is cancelled. */
  cancelled(activation: Activation, reason: PassivationBlocker): void
}

export class Passivator {
  readonly #deps: PassivatorDeps
  readonly #passivating = new Set<Activation>()

  constructor(deps: PassivatorDeps) {
    this.#deps = deps
  }

  /** Passivations in progress. */
  get count(): number {
    return this.#passivating.size
  }

  /** Passivates an eligible entity and returns whether it succeeded, synchronously if possible. */
  passivate(activation: Activation): boolean | Promise<boolean> {
    if (this.#passivating.has(activation) || this.#passivating.size >= passivatingMax) return false
    const { cell, lru, mark } = activation
    this.#passivating.add(activation)
    lru.falling++
    const saved = this.#deps.hooks().beforePassivate(cell)
    if (saved === undefined) this.#end(activation)
    else void this.#endLater(activation, mark, saved)
    if (!this.#passivating.has(activation)) return activation.isGone
    return new Promise((resolve) => (activation.onPassivated = resolve))
  }

  async #endLater(activation: Activation, mark: number, saved: Promise<void>): Promise<void> {
    let reason: PassivationBlocker | undefined
    try {
      await saved
      reason = this.#blocker(activation, mark)
    } catch {
      // The error is reported where the write was attempted.
      reason = 'unsaved'
    }
    if (!activation.isGone && reason === undefined) this.#end(activation)
    else {
      this.#untrack(activation)
      if (!activation.isGone && reason !== undefined) this.#deps.cancelled(activation, reason)
      notifyResult(activation)
    }
  }

  /** Any activity during the save cancels the passivation. */
  #blocker(activation: Activation, mark: number): PassivationBlocker | undefined {
    if (activation.isChanged || mark !== activation.mark) return 'mail'
    return passivationBlocker(
      passivationInputOf(activation.cell, (cell) => this.#deps.hooks().isQuiet(cell)),
      true,
    )
  }

  #end(activation: Activation): void {
    activation.cell.extras.passivatedSelf = activation.cell.self
    activation.cell.extras.durable?.room?.willPassivate()
    halt(activation.cell, STOPPED, (exit) => {
      this.#untrack(activation)
      halted(activation, exit)
      notifyResult(activation)
    })
  }

  #untrack(activation: Activation): void {
    if (this.#passivating.delete(activation)) activation.lru.falling--
  }
}

function notifyResult(activation: Activation): void {
  activation.onPassivated?.(activation.isGone)
  activation.onPassivated = undefined
}

/** Completes the passivation, or reactivates the entity if it has gained messages, offers or watchers. */
function halted({ cell, lru }: Activation, exit: Exit): void {
  const { host } = cell
  if (exit.cause === 'killed') host.supervision.ended(cell, exit)
  else if (cell.isStopOrdered || (cell.flags & closed) !== 0) finish(cell, STOPPED)
  else if (isWanted(cell)) {
    lru.revived++
    host.events.emit('passivated', cell, SUPERSEDED)
    host.events.emit('activated', cell)
    withoutMessageContext(host, () => startIncarnation(cell))
  } else finish(cell, SUPERSEDED, 'passivated')
}

function isWanted(cell: Cell): boolean {
  const rare = cell.extrasIfAny
  return !cell.mailbox.isEmpty || (rare?.watchers?.size ?? 0) > 0 || (rare?.offers?.size ?? 0) > 0
}
