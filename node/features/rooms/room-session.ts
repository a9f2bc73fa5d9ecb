// Numbers a room's outputs for each link, from the room's start in a thread until it stops there.
import { randomId } from '../../../runtime/messaging/outgoing-call.ts'
import { channelTo } from './edge-channel.ts'
import type { Cell } from '../../../runtime/cell/cell.ts'
import type { Member } from './members.ts'
import type { LinkId, RoomOutput } from './room-protocol.ts'

export class RoomSession {
  readonly #cell: Cell
  readonly #id: string
  readonly #startSeq: number
  /** The outputs that each link has been sent. */
  readonly #counts = new Map<LinkId, number>()

  constructor(cell: Cell, startSeq: number, online: readonly Member[]) {
    this.#cell = cell
    this.#id = randomId(cell.host.random)
    this.#startSeq = startSeq
    for (const [link, members] of Map.groupBy(online, (member) => member.link))
      this.#post(link, { type: 'start', seq: startSeq, sockets: members.map(({ socket }) => socket) })
  }

  /** Call only for an output that the gate has released. */
  send(link: LinkId, output: RoomOutput): void {
    if (!this.#counts.has(link)) this.#post(link, { type: 'start', seq: this.#startSeq, sockets: [] })
    this.#post(link, output)
  }

  sendToAll(output: RoomOutput): void {
    for (const link of this.#counts.keys()) this.#post(link, output)
  }

  /** If the link still exists, its next output has the number 0, which it takes for a gap. */
  forget(link: LinkId): void {
    if (this.#counts.delete(link)) channelTo(this.#cell.host, link).forget(link)
  }

  #post(link: LinkId, output: RoomOutput): void {
    const number = this.#counts.get(link) ?? 0
    this.#counts.set(link, number + 1)
    channelTo(this.#cell.host, link).send([this.#cell.path, link, this.#id, number, output])
  }
}
