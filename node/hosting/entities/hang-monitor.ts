// Notices the handlers and workflow steps of a thread that wait without end, and reports them to the node's `HungTable`.
import { outOfContext } from '../../../runtime/cell/context.ts'
import { readersOf } from '../../../runtime/handlers/activities.ts'
import { AppClock } from '../../platform/app-clock.ts'
import { endedByOperator, endHung, hungMsDefault, isHung, isWaiting, lossesOf } from './hung-handler.ts'
import type { Cell, Host } from '../../../runtime/cell/cell.ts'
import type { Alarm } from '../../../runtime/contracts/clock.ts'
import type { HungItem, StuckRequest } from '../../../runtime/contracts/stuck.ts'
import type { Envelope } from '../../../runtime/protocol/envelope.ts'

export const hangCheckMs = 1_000

export interface RunningStep extends Pick<HungItem, 'path' | 'name' | 'queue'> {
  /** It stands for a handler that fails at every tick, and is listed at once. */
  readonly keepsFailing?: boolean
  /** Fails this attempt as if it had timed out. */
  end(): void
}

interface Hang {
  readonly item: HungItem
  end(action: StuckRequest['action']): void
}

const monitors = new WeakMap<Host, HangMonitor>()

export function hangMonitorOf(host: Host): HangMonitor {
  const monitor = monitors.get(host) ?? new HangMonitor(host)
  monitors.set(host, monitor)
  return monitor
}

export class HangMonitor {
  readonly #host: Host
  /** Removing a cell after each message would slow asynchronous handlers, so the next check does that. */
  readonly #cells = new Set<Cell>()
  /** With their start on the monotonic clock. */
  readonly #steps = new Map<RunningStep, number>()
  /** By the message or step, as of the last check. */
  #hangs = new Map<object, Hang>()
  #nextCheck: Alarm | undefined

  constructor(host: Host) {
    this.#host = host
  }

  /** The cell's handler has returned a promise. */
  watchHandler(cell: Cell): void {
    this.#cells.add(cell)
    if (this.#nextCheck === undefined) this.#schedule()
  }

  /** Returns a function to call when the attempt has ended. */
  watchStep(step: RunningStep): () => void {
    this.#steps.set(step, this.#host.clock.now())
    if (this.#nextCheck === undefined) this.#schedule()
    return () => void this.#steps.delete(step)
  }

  /** The messages whose handlers are waiting, the oldest first. */
  waitingMessages(): Envelope[] {
    const cells = [...this.#cells]
      .filter(isWaiting)
      .toSorted((a, b) => (a.busySinceMs ?? 0) - (b.busySinceMs ?? 0))
    return cells.flatMap(({ current }) => current ?? [])
  }

  /** Returns whether the item was still hanging in this thread. */
  end(id: string, action: StuckRequest['action']): boolean {
    this.#check()
    const hang = this.#hangs.values().find(({ item }) => item.id === id)
    hang?.end(action)
    this.#check()
    return hang !== undefined
  }

  close(): void {
    this.#nextCheck?.cancel()
  }

  #schedule(): void {
    const due = (): void => {
      this.#nextCheck = undefined
      this.#check()
      if (this.#cells.size + this.#steps.size > 0) this.#schedule()
    }
    this.#nextCheck = outOfContext(() => new AppClock(this.#host.clock).after(hangCheckMs, due))
  }

  #check(): void {
    const { clock, random, services } = this.#host
    const [known, nowMs] = [this.#hangs, clock.now()]
    const note = (
      key: object,
      startMs: number,
      facts: Omit<HungItem, 'id' | 'sinceMs'>,
      end: Hang['end'],
    ): void => {
      const item = known.get(key)?.item ?? {
        ...facts,
        id: random.next().toString(16).slice(2),
        sinceMs: clock.wall() - (nowMs - startMs),
      }
      this.#hangs.set(key, { item, end })
    }
    this.#hangs = new Map()
    for (const cell of this.#cells) {
      const { current, progressMs = nowMs, definition } = cell
      const [readers, hungMs] = [readersOf(cell), definition.spec.stuckMs ?? hungMsDefault]
      for (const reader of readers.filter((each) => nowMs - each.progressMs >= hungMs)) {
        const { name } = reader.envelope
        note(reader, reader.progressMs, { kind: 'handler', path: cell.path, name }, () =>
          reader.fail(endedByOperator(cell, name)),
        )
      }
      if (!isWaiting(cell) && readers.length === 0) this.#cells.delete(cell)
      if (current !== undefined && isHung(cell, 'list'))
        note(
          current,
          progressMs,
          { kind: 'handler', path: cell.path, name: current.name, loses: lossesOf(cell) },
          (action) => endHung(cell, action),
        )
    }
    for (const [step, startMs] of this.#steps)
      if (step.keepsFailing === true || nowMs - startMs >= hungMsDefault)
        note(
          step,
          startMs,
          {
            kind: step.keepsFailing === true ? 'handler' : 'step',
            path: step.path,
            name: step.name,
            queue: step.queue,
          },
          () => step.end(),
        )
    if (known.size + this.#hangs.size === 0) return
    const items = Array.from(this.#hangs.values(), ({ item }) => item)
    const ended = [...known].filter(([key]) => !this.#hangs.has(key)).map(([, { item }]) => item.id)
    services?.call({ type: 'hung', items, ended }).catch(() => undefined)
  }
}
