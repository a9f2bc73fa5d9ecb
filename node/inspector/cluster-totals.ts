// Sums the counters of all nodes so that they do not fall when a node or a thread is lost or does not respond.
import type { NodeStatistics } from '../commands/admin/statistics/statistics.ts'
import { LastReadings } from './last-readings.ts'

export type Totals = Record<'handled' | 'restarts' | 'deadLetters', number>

const keys = ['handled', 'restarts', 'deadLetters'] as const

export class ClusterTotals {
  readonly #totals: Totals = { handled: 0, restarts: 0, deadLetters: 0 }
  /** The highest reading of the thread in each slot of each node. */
  readonly #last = new LastReadings<Totals & { readonly thread: string }>()

  add(readings: readonly NodeStatistics[]): Totals {
    for (const { node, atMs, uptimeMs, threads } of readings) {
      for (const now of threads) {
        const [slot, thread] = [`${node} ${now.slot}`, `${Math.round(atMs - uptimeMs)} ${now.id}`]
        const known = this.#last.get(slot)
        const last = known?.thread === thread ? known : { thread, handled: 0, restarts: 0, deadLetters: 0 }
        this.#last.set(slot, last, atMs)
        for (const key of keys) {
          const increase = Math.max(0, now[key] - last[key])
          this.#totals[key] += increase
          last[key] += increase
        }
      }
    }
    this.#last.dropSilent()
    return { ...this.#totals }
  }
}
