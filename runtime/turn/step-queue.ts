// Makes the handlers of transactions take turns while their thread is behind.
//
// Such a handler normally runs as soon as its step arrives, because its entity is locked. Locks are cheap to grant, so an
// overloaded thread would run hundreds of handlers in a row, while the rest waits in its port, where nothing can be
// refused or put first. Here they wait in view. Locks and commits pass between any two of them.
import { outsideOfActors } from '../cell/context.ts'
import { transactionMsMax } from '../protocol/transaction-messages.ts'
import { Backlog, ofLightCallers, overloadFault, reviewMs } from './backlog.ts'
import type { Cell, HandlerStep } from '../cell/cell.ts'
import type { Clock } from '../contracts/clock.ts'
import type { Envelope } from '../protocol/envelope.ts'
import type { Waiting } from './backlog.ts'

interface WaitingStep extends Waiting {
  readonly cell: Cell
  readonly turn: PromiseWithResolvers<void>
}

export class StepQueue {
  readonly #backlog = new Backlog()
  #waiting: WaitingStep[] = []

  /** @returns undefined if the handler may run at once; otherwise its turn, which rejects if it is refused */
  turnFor(
    cell: Cell,
    envelope: Envelope,
    { name, caller, lockedMs }: HandlerStep,
  ): Promise<void> | undefined {
    const { clock } = cell.host
    if (this.#waiting.length === 0) {
      if (clock.now() - (envelope.origin?.sinceMs ?? Infinity) < reviewMs) return undefined
      this.#backlog.interrupt()
      this.#schedule(clock)
    }
    const step: WaitingStep = {
      cell,
      envelope,
      sinceMs: lockedMs,
      dueMs: lockedMs + transactionMsMax,
      kind: `${cell.definition.name} ${name}`,
      isLock: false,
      caller,
      turn: Promise.withResolvers<void>(),
    }
    // The oldest lock goes first, so a transaction's later steps do not wait for the whole queue again.
    this.#waiting.splice(this.#waiting.findLastIndex(({ sinceMs }) => sinceMs <= lockedMs) + 1, 0, step)
    return step.turn.promise
  }

  #schedule(clock: Clock): void {
    clock.later(outsideOfActors(() => this.#runNext(clock)))
  }

  #runNext(clock: Clock): void {
    const next = this.#waiting.shift() as WaitingStep
    const nowMs = clock.now()
    if (this.#backlog.needsReview(next, nowMs)) {
      const excess = new Set(this.#backlog.excess(this.#waiting, nowMs))
      for (const { cell, turn } of this.#extract(({ envelope }) => excess.has(envelope)))
        turn.reject(overloadFault(cell, 'its thread'))
    }
    const turns = this.#backlog.turnsToGive(next, nowMs)
    if (turns > 0) {
      const light = new Set(ofLightCallers(this.#waiting).slice(0, turns))
      const favoured = this.#extract((step) => light.has(step))
      this.#waiting = [...favoured, ...this.#waiting]
    }
    next.turn.resolve()
    if (this.#waiting.length > 0) this.#schedule(clock)
  }

  #extract(matches: (step: WaitingStep) => boolean): WaitingStep[] {
    const extracted = this.#waiting.filter(matches)
    this.#waiting = this.#waiting.filter((step) => !matches(step))
    return extracted
  }
}
