// Lists and logs the hung handlers and steps of all of a node's threads.
import { hangCheckMs } from './hang-monitor.ts'
import type { Host } from '../../../runtime/cell/cell.ts'
import type { HungItem } from '../../../runtime/contracts/stuck.ts'

/** An item that is no longer reported has been lost with its thread. */
const silenceMs = 10 * hangCheckMs
const warningIntervalMs = 60_000

export class HungTable {
  readonly #host: Host
  readonly #items = new Map<string, { readonly item: HungItem; readonly untilMs: number }>()
  /** The handlers and steps that have been logged in the current interval. */
  #warned = { names: new Set<string>(), untilMs: 0 }

  constructor(host: Host) {
    this.#host = host
  }

  list(): HungItem[] {
    for (const [id, { untilMs }] of this.#items) if (untilMs < this.#host.clock.now()) this.#items.delete(id)
    return Array.from(this.#items.values(), ({ item }) => item)
  }

  report(items: readonly HungItem[], ended: readonly string[]): void {
    for (const id of ended) this.#items.delete(id)
    for (const item of items) {
      if (!this.#items.has(item.id)) this.#warn(item)
      this.#items.set(item.id, { item, untilMs: this.#host.clock.now() + silenceMs })
    }
  }

  erase(isErased: (path: string) => boolean): void {
    for (const [id, { item }] of this.#items) if (isErased(item.path)) this.#items.delete(id)
  }

  #warn({ kind, path, name, queue, sinceMs }: HungItem): void {
    const { clock, events } = this.#host
    if (clock.now() >= this.#warned.untilMs)
      this.#warned = { names: new Set(), untilMs: clock.now() + warningIntervalMs }
    const key = `${path.split('/', 1).join('')} ${name}`
    if (this.#warned.names.has(key)) return
    this.#warned.names.add(key)
    const slot = queue === undefined ? '' : `, and holds a slot of the queue "${queue}"`
    const option = kind === 'step' ? 'the step a timeoutMs' : 'its definition stuckMs'
    const message = `The ${kind} "${name}" has not ended after ${Math.round((clock.wall() - sinceMs) / 1_000)} s${slot}; see "troupe stuck ls". If it needs that long, give ${option}.`
    events.log('warn', { path }, message)
  }
}
