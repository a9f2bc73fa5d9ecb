// Handles records addressed to the runtime itself: RPC calls, control messages and routing updates.
import { Fault } from '../../runtime/fault.ts'
import { isNode } from '../link/id-translation.ts'
import { Hints } from './hints.ts'
import * as record from '../link/record.ts'
import type { InboundRecord } from '../link/lane-reader.ts'
import type { Clearing } from './clearing.ts'
import type { RemoteAddress } from '../../runtime/contracts/remote-address.ts'
import type { Home } from '../link/record.ts'
import type { Host } from '../../runtime/cell.ts'
import type { Link } from '../link/link.ts'
import type { RemoteRouter } from './remote-router.ts'

/** Serves RPC calls and control messages. */
export interface LinkRpcHandler {
  /** @returns the reply, or a promise of it; what it throws is sent back as a fault */
  call(link: Link, method: string, input: unknown): unknown
  control(link: Link, method: string, input: unknown): void
}

export class ControlHandler {
  readonly #router: RemoteRouter
  readonly #clearing: Clearing
  readonly #handler: LinkRpcHandler
  readonly #hints: Hints

  constructor(
    host: Host,
    { roads, clearing, desk }: { roads: RemoteRouter; clearing: Clearing; desk: LinkRpcHandler },
  ) {
    this.#router = roads
    this.#clearing = clearing
    this.#handler = desk
    this.#hints = new Hints(host, roads)
  }

  take(link: Link, { kind, id, to, payload, hops }: InboundRecord<RemoteAddress>): void {
    switch (kind) {
      case record.flushed:
        if (isNode(link.thread)) this.#hints.flushed(link.thread, id, payload !== null)
        else this.#router.flushed(id, payload === null ? undefined : (payload as Home))
        return
      case record.moved:
        if (isNode(link.thread)) this.#hints.take(payload as Home)
        else this.#router.moved(payload as Home)
        return
      case record.echo:
        void this.#clearing.answer(link, id, { top: to?.path ?? '', depth: hops })
        return
      case record.call:
        void this.#answer(link, id, parseCall(payload))
        return
      case record.control: {
        const [method, input] = parseCall(payload)
        this.#handler.control(link, method, input)
      }
    }
  }

  async #answer(link: Link, id: number, [method, input]: [string, unknown]): Promise<void> {
    try {
      link.reply(id, (await this.#handler.call(link, method, input)) ?? null)
    } catch (error) {
      link.refuse(id, Fault.wrap(error, 'call-failed', `Cannot run "${method}" in another thread`))
    }
  }
}

/** Parses `[method, input]`. A malformed payload yields the empty method name, which no handler accepts. */
function parseCall(payload: unknown): [verb: string, input: unknown] {
  const [method, input] = Array.isArray(payload) ? (payload as unknown[]) : []
  return typeof method === 'string' ? [method, input] : ['', undefined]
}
