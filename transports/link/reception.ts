// Handles records addressed to the runtime itself: RPC calls, control messages and routing updates.
import { Fault } from '../../runtime/fault.ts'
import { isNode } from './border.ts'
import { Hints } from './hints.ts'
import * as record from './record.ts'
import type { Arrival } from './lane-reader.ts'
import type { Clearing } from './clearing.ts'
import type { Far } from '../../runtime/far.ts'
import type { Home } from './record.ts'
import type { Host } from '../../runtime/cell.ts'
import type { Link } from './link.ts'
import type { Roads } from './roads.ts'

/** Serves RPC calls and control messages. */
export interface Desk {
  /** @returns the reply, or a promise of it; what it throws is sent back as a fault */
  call(link: Link, verb: string, input: unknown): unknown
  control(link: Link, verb: string, input: unknown): void
}

export class Reception {
  readonly #roads: Roads
  readonly #clearing: Clearing
  readonly #desk: Desk
  readonly #hints: Hints

  constructor(host: Host, { roads, clearing, desk }: { roads: Roads; clearing: Clearing; desk: Desk }) {
    this.#roads = roads
    this.#clearing = clearing
    this.#desk = desk
    this.#hints = new Hints(host, roads)
  }

  take(link: Link, { kind, id, to, payload, hops }: Arrival<Far>): void {
    switch (kind) {
      case record.flushed:
        if (isNode(link.thread)) this.#hints.flushed(link.thread, id, payload !== null)
        else this.#roads.flushed(id, payload === null ? undefined : (payload as Home))
        return
      case record.moved:
        if (isNode(link.thread)) this.#hints.take(payload as Home)
        else this.#roads.moved(payload as Home)
        return
      case record.echo:
        void this.#clearing.answer(link, id, { top: to?.path ?? '', depth: hops })
        return
      case record.call:
        void this.#answer(link, id, wordOf(payload))
        return
      case record.control: {
        const [verb, input] = wordOf(payload)
        this.#desk.control(link, verb, input)
      }
    }
  }

  async #answer(link: Link, id: number, [verb, input]: [string, unknown]): Promise<void> {
    try {
      link.reply(id, await this.#desk.call(link, verb, input))
    } catch (error) {
      link.refuse(id, Fault.wrap(error, 'call-failed', `Cannot run "${verb}" in another thread`))
    }
  }
}

/** Parses `[method, input]`. A malformed payload yields the empty method name, which no handler accepts. */
function wordOf(payload: unknown): [verb: string, input: unknown] {
  const [verb, input] = Array.isArray(payload) ? (payload as unknown[]) : []
  return typeof verb === 'string' ? [verb, input] : ['', undefined]
}
