// The main thread's part of a node that holds its stored work. `HeldWork` has the rules for actors.
import { storedDeliveryState } from '../../runtime/durable/state/replay.ts'
import { Fault } from '../../runtime/faults/fault.ts'
import { HeldWork } from '../../runtime/durable/held-work.ts'
import type { Host } from '../../runtime/cell/cell.ts'
import type { WakeTime } from '../../runtime/contracts/journal.ts'
import type { DeliveryState } from '../../runtime/durable/delivery-state.ts'

/** Tells other members that this one does not show a running service. */
export const holdingLabel = 'troupe.holds-work'
/** Actors whose held work a node counts. */
export const heldActorsCountedMax = 10_000
const recountMs = 10_000
const pageSize = 1_000

export interface HeldCounts {
  /** They include the next steps of runs, and schedules. */
  readonly timers: number
  readonly dueTimers: number
  readonly messages: number
  /** Whether there are more actors than were counted. */
  readonly isPartial: boolean
}

export class WorkHold {
  readonly #host: Host
  readonly #held = new HeldWork()
  readonly #isElsewhere: (path: string) => boolean
  /** Due entities that have no open transaction. One that gets work in this process stays active. */
  readonly #resting = new Set<string>()
  #counts: { readonly value: Promise<HeldCounts>; staleMs: number } | undefined
  #lastCounts: HeldCounts | undefined

  constructor(host: Host, isElsewhere: (path: string) => boolean) {
    this.#host = host
    this.#isElsewhere = isElsewhere
    host.heldWork = this.#held
  }

  get isHolding(): boolean {
    return this.#held.phase !== 'lifted'
  }

  /** From now on, handlers run only because of an operator's messages. */
  appsStarted(): void {
    if (this.#held.phase === 'starting') this.#held.phase = 'holding'
  }

  /** For a command's node that has joined a running service, whose work must not wait for it. */
  lift(): void {
    this.#held.phase = 'lifted'
  }

  /** Calls `wake` for a due entity only if it must finish a transaction. */
  async wakeIfNeeded(path: string, wake: () => void): Promise<void> {
    if (this.#resting.has(path)) return
    this.#resting.add(path)
    const stored = await this.#storedWork(path).catch(() => undefined)
    const isNeeded = stored && stored.internalOf('transaction').length > 0
    if (isNeeded !== false) this.#resting.delete(path)
    if (isNeeded === true) wake()
  }

  /** Counting reads many records, so only the first call waits for it. */
  async counts(): Promise<HeldCounts> {
    const { clock } = this.#host
    if (this.#counts === undefined || clock.now() >= this.#counts.staleMs) {
      const counts = { value: this.#count(), staleMs: Infinity }
      this.#counts = counts
      void counts.value
        .then((value) => (this.#lastCounts = value))
        .catch(() => undefined)
        .finally(() => (counts.staleMs = clock.now() + recountMs))
    }
    return this.#lastCounts ?? (await this.#counts.value)
  }

  async #count(): Promise<HeldCounts> {
    const counts = { timers: 0, dueTimers: 0, messages: 0, isPartial: false }
    const nowMs = this.#host.clock.wall()
    let after: WakeTime | undefined
    for (let read = 0; read < heldActorsCountedMax; read += pageSize) {
      const page = (await this.#host.durability?.journal.wakes(Infinity, pageSize, after)) ?? []
      for (const { id } of page) {
        const stored = this.#isElsewhere(id) ? undefined : await this.#storedWork(id)
        const timers = [...(stored?.timers.values() ?? [])]
        counts.timers += timers.length
        counts.dueTimers += timers.filter(({ dueMs }) => dueMs <= nowMs).length
        counts.messages += stored?.unackedCount ?? 0
      }
      if (page.length < pageSize) return counts
      after = page.at(-1)
    }
    return { ...counts, isPartial: true }
  }

  async #storedWork(path: string): Promise<DeliveryState | undefined> {
    const { durability } = this.#host
    return durability && (await storedDeliveryState(durability.journal, durability.codec, path))
  }
}

export function changeRefused(): Fault {
  return new Fault('service-unavailable', 'Cannot change anything: the service holds its work', {
    hint: 'Only operators can make changes until it is started without --hold-work.',
  })
}
