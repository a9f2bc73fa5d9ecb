// Computes per-actor rates between successive samples. Has no overhead when unused.
import { mailboxAgeMs } from '../../runtime/cell/diagnostics/mailbox-age.ts'
import { describe } from '../../runtime/cell/diagnostics/inspect.ts'
import type { Cell } from '../../runtime/cell/cell.ts'
import type { ActorView } from '../../runtime/cell/diagnostics/inspect.ts'

/** Sort key, descending. */
export type SampleOrder = 'mailbox' | 'rate' | 'restarts' | 'wait' | 'cpu'

/** One actor's statistics over a sampling interval. */
export interface Sample extends ActorView {
  /** Messages handled per second. */
  readonly rate: number
  /** Fraction of its thread's time, from 0 to 1. */
  readonly cpuShare: number
  /** Estimated age of its oldest queued message; 0 if there is none. */
  readonly waitMs: number
}

interface Seen {
  handled: number
  cpuMs: number
}

/** Keeps two numbers per actor. Stopped actors are dropped at the next sample. */
export class Sampler {
  #seen = new Map<Cell, Seen>()
  #sampledMs: number | undefined = undefined

  /**
   * Samples the given actors.
   * @returns the top `limit` actors and the total message rate; rates are 0 on the first call
   */
  sample(
    cells: Iterable<Cell>,
    nowMs: number,
    wanted: { readonly order: SampleOrder; readonly limit: number },
  ): SampleResult {
    const elapsedMs = this.#sampledMs === undefined ? 0 : nowMs - this.#sampledMs
    const seen = new Map<Cell, Seen>()
    const found: {
      readonly cell: Cell
      readonly handled: number
      readonly cpuMs: number
      readonly waitMs: number
      readonly key: number
    }[] = []
    let actors = 0
    let handledSum = 0
    for (const cell of cells) {
      actors++
      const before = this.#seen.get(cell)
      const handled = before === undefined ? 0 : cell.handled - before.handled
      const cpuMs = before === undefined ? 0 : cell.cpuMs - before.cpuMs
      seen.set(cell, { handled: cell.handled, cpuMs: cell.cpuMs })
      handledSum += handled
      const waitMs = mailboxAgeMs(cell, nowMs)
      const key = keyOf(cell, wanted.order, { handled, cpuMs, waitMs })
      if (key > 0 || found.length < wanted.limit) found.push({ cell, handled, cpuMs, waitMs, key })
    }
    this.#seen = seen
    this.#sampledMs = nowMs
    const rateOf = (handled: number): number =>
      elapsedMs === 0 ? 0 : Math.round((handled * 1_000) / elapsedMs)
    const shareOf = (cpuMs: number): number =>
      elapsedMs === 0 ? 0 : Math.min(1, Math.round((cpuMs * 1_000) / elapsedMs) / 1_000)
    const first = found.toSorted((a, b) => b.key - a.key).slice(0, wanted.limit)
    return {
      samples: first.map(({ cell, handled, cpuMs, waitMs }) =>
        Object.assign({ rate: rateOf(handled), cpuShare: shareOf(cpuMs), waitMs }, describe(cell)),
      ),
      actors,
      rate: rateOf(handledSum),
    }
  }
}

export interface SampleResult {
  readonly samples: readonly Sample[]
  readonly actors: number
  /** Total messages handled per second. */
  readonly rate: number
}

function keyOf(
  cell: Cell,
  order: SampleOrder,
  sample: { readonly handled: number; readonly cpuMs: number; readonly waitMs: number },
): number {
  switch (order) {
    case 'mailbox':
      return cell.waiting
    case 'rate':
      return sample.handled
    case 'restarts':
      return cell.extrasIfAny?.restarts ?? 0
    case 'wait':
      return sample.waitMs
    case 'cpu':
      return sample.cpuMs
  }
}

/** Returns a sample's sort key. */
export function sampleKey(sample: Sample, order: SampleOrder): number {
  switch (order) {
    case 'mailbox':
      return sample.waiting
    case 'rate':
      return sample.rate
    case 'restarts':
      return sample.restarts
    case 'wait':
      return sample.waitMs
    case 'cpu':
      return sample.cpuShare
  }
}
