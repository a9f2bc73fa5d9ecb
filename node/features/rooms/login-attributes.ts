// The attributes of a room's callers, which the room never stores. A move of the running room takes them along. After a
// recovery, the room asks the nodes that hold its sockets.
import { BoundedMap } from '../../../runtime/base/bounded-map.ts'
import { outOfContext } from '../../../runtime/cell/context.ts'
import { edgeRef } from './edge-channel.ts'
import { beatMs } from './room-protocol.ts'
import type { Cell } from '../../../runtime/cell/cell.ts'
import type { Member } from './members.ts'
import type { AttributesBySocket, AttributesRequest } from './room-protocol.ts'

export type Attributes = Readonly<Record<string, unknown>>

/** A room that goes on elsewhere leaves its entry behind, so the oldest are dropped. */
const roomsMost = 100_000
/** The room handles no message meanwhile. */
const fetchMs = beatMs
const byHost = new WeakMap<Cell['host'], BoundedMap<string, Map<string, Attributes>>>()

export class LoginAttributes {
  /** By connection. */
  readonly all: Map<string, Attributes>
  readonly #rooms: BoundedMap<string, Map<string, Attributes>>
  readonly #host: Cell['host']
  readonly #path: string

  constructor({ host, path }: Cell) {
    this.#rooms = byHost.get(host) ?? new BoundedMap<string, Map<string, Attributes>>(roomsMost)
    byHost.set(host, this.#rooms)
    this.#host = host
    this.#path = path
    this.all = this.#rooms.get(path) ?? new Map<string, Attributes>()
  }

  /** Never rejects. The room closes a socket whose attributes it then lacks, and a client joins again with them. */
  async fetch(members: readonly Member[]): Promise<void> {
    const answers = Array.from(
      Map.groupBy(members, ({ link }) => link),
      async ([link, linked]) => {
        const request: AttributesRequest = { path: this.#path, link }
        const bySocket = (await outOfContext(() =>
          edgeRef(this.#host, link).ask('attributes', request, { timeoutMs: fetchMs }),
        )) as AttributesBySocket
        for (const { id, socket } of linked) {
          const attributes = bySocket.get(socket)
          if (attributes !== undefined) this.set(id, attributes)
        }
      },
    )
    await Promise.allSettled(answers)
  }

  set(id: string, attributes: Attributes): void {
    if (Object.keys(attributes).length === 0) return this.delete(id)
    this.all.set(id, attributes)
    this.#rooms.refresh(this.#path, this.all)
  }

  delete(id: string): void {
    this.all.delete(id)
    if (this.all.size === 0) this.#rooms.delete(this.#path)
  }
}
