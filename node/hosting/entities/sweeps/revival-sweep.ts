// Starts the entities whose start hooks had a timer pending. It visits them after the node's start and after a member's end.
import { markedEntities, revivalPing } from '../../../../runtime/durable/timers/revival.ts'
import { pingName } from '../../../../runtime/protocol/system-messages.ts'
import { refAt } from '../../../../runtime/messaging/ref.ts'
import { timeoutMsDefault } from '../../../../runtime/protocol/ask-timeout.ts'
import type { Host } from '../../../../runtime/cell/cell.ts'
import type { Journal } from '../../../../runtime/contracts/journal.ts'

/** A step follows each poll, so this is about the number of starts per second. */
const entitiesPerStep = 200
/** An entity that cannot be reached, as during a failover, is visited again after this time, a few times. */
const retry = { afterMs: 10_000, visitsMax: 10 }

export interface RevivalSweepDeps {
  readonly host: Host
  readonly journal: Journal
  isEntity(path: string): boolean
}

export class RevivalSweep {
  readonly #deps: RevivalSweepDeps
  /** The last path of the running pass. Undefined between passes. */
  #after: string | undefined = ''
  readonly #missed: { readonly path: string; readonly visits: number; readonly dueMs: number }[] = []
  #isStepping = false

  constructor(deps: RevivalSweepDeps) {
    this.#deps = deps
  }

  restart(): void {
    this.#after = ''
  }

  /** Never throws. @returns whether it has more to do */
  async step(): Promise<boolean> {
    const { host, journal } = this.#deps
    if (this.#isStepping) return true
    if (host.heldWork !== undefined && host.heldWork.phase !== 'lifted') return false
    this.#isStepping = true
    const after = this.#after
    this.#after = undefined
    try {
      const page = after === undefined ? [] : await markedEntities(journal, after, entitiesPerStep)
      if (page.length === entitiesPerStep) this.#after ??= page.at(-1)
      const dueCount = this.#missed.findLastIndex(({ dueMs }) => dueMs <= host.clock.now()) + 1
      const again = this.#missed.splice(0, Math.min(dueCount, entitiesPerStep))
      await Promise.all(
        [...page.map((path) => ({ path, visits: 0 })), ...again].map((one) => this.#visit(one)),
      )
    } catch {
      // Failures of the journal are reported to its writers.
      this.#after ??= after
    }
    this.#isStepping = false
    return this.#after !== undefined || this.#missed.length > 0
  }

  async #visit({ path, visits }: { readonly path: string; readonly visits: number }): Promise<void> {
    const { host } = this.#deps
    try {
      if (this.#deps.isEntity(path))
        return void (await refAt(host, path).startAsk(pingName, revivalPing, timeoutMsDefault).promise)
    } catch {
      // An entity that cannot start is reported where it fails.
    }
    if (visits + 1 < retry.visitsMax)
      this.#missed.push({ path, visits: visits + 1, dueMs: host.clock.now() + retry.afterMs })
  }
}
