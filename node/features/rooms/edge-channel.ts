// Carries the output of a thread's rooms to one node that holds their sockets, and notices when that node is lost.
//
// One heartbeat covers all those rooms, including passivated ones, so an idle room costs nothing.
import { outOfContext } from '../../../runtime/cell/context.ts'
import { roomName } from '../../../runtime/protocol/room-messages.ts'
import { randomId } from '../../../runtime/messaging/outgoing-call.ts'
import { lookupRef, refAt } from '../../../runtime/messaging/ref.ts'
import { retryOn } from '../../../runtime/messaging/retry.ts'
import { AppClock } from '../../platform/app-clock.ts'
import { beatMs, edgeOf, rollCallMs } from './room-protocol.ts'
import type { Ref } from '../../../runtime/definitions/actor.ts'
import type { Host } from '../../../runtime/cell/cell.ts'
import type { Batch, EdgeId, LinkId, Parcel, RoomOutput, RoomRequest } from './room-protocol.ts'

/** Heartbeats in a row without an answer, after which an edge's sockets count as lost. */
const missedBeatsMost = 5
/** A batch is sent early at this size, to stay far below the limit of a message. */
const batchBytes = 262_144
/** How long a request to a room is retried. */
const requestMs = 15_000

const channels = new WeakMap<Host, Map<EdgeId, EdgeChannel>>()

export function channelTo(host: Host, link: LinkId): EdgeChannel {
  const byEdge = channels.get(host) ?? new Map<EdgeId, EdgeChannel>()
  const edge = edgeOf(link)
  const channel = byEdge.get(edge) ?? new EdgeChannel(host, edge, () => byEdge.delete(edge))
  channels.set(host, byEdge.set(edge, channel))
  return channel
}

/** @param id of an edge, or of one of its links */
export function edgeRef(host: Host, id: string): Ref {
  return lookupRef(host, id.slice(0, id.indexOf(' ')))
}

/** Asks a room through a move or a failover, without keeping the process alive. */
export function askRoom(host: Host, path: string, request: RoomRequest): Promise<unknown> {
  const clock = new AppClock(host.clock)
  const timers = {
    now: () => clock.now(),
    alarm: (atMs: number, run: () => void) => clock.after(atMs - clock.now(), run),
  }
  return outOfContext(() =>
    retryOn(timers, () => refAt(host, path).ask(roomName, request), { forMs: requestMs }),
  )
}

/** If this fails, the room's next output for the link leads to another report. */
export function reportGone(host: Host, path: string, link: LinkId): Promise<unknown> {
  return askRoom(host, path, { type: 'gone', link }).catch(() => undefined)
}

export class EdgeChannel {
  readonly #host: Host
  readonly #clock: AppClock
  readonly #edge: EdgeId
  readonly #ref: Ref
  readonly #id: string
  readonly #onClosed: () => void
  /** The rooms to tell if the edge is lost. */
  readonly #links = new Map<LinkId, string>()
  /** When the links of passivated rooms are forgotten, the earliest first. By then a roll call has activated them. */
  readonly #expiries = new Map<LinkId, number>()
  #parcels: Parcel[] = []
  #bytes = 0
  #batches = 0
  #missedBeats = 0

  constructor(host: Host, edge: EdgeId, onClosed: () => void) {
    this.#host = host
    this.#clock = new AppClock(host.clock)
    this.#edge = edge
    this.#ref = edgeRef(host, edge)
    this.#id = randomId(host.random)
    this.#onClosed = onClosed
    outOfContext(() => this.#clock.after(beatMs, () => this.#beat()))
  }

  send(parcel: Parcel): void {
    const [path, link, , , output] = parcel
    this.#links.set(link, path)
    this.#expiries.delete(link)
    if (output.type === 'end') this.#expiries.set(link, this.#clock.now() + 2 * rollCallMs)
    if (this.#parcels.push(parcel) === 1) this.#host.clock.soon(() => this.#flush())
    this.#bytes += sizeOf(output)
    if (this.#bytes >= batchBytes) this.#flush()
  }

  forget(link: LinkId): void {
    this.#links.delete(link)
    this.#expiries.delete(link)
  }

  #takeBatch(): Batch {
    const batch = { channel: this.#id, number: this.#batches++, parcels: this.#parcels }
    this.#parcels = []
    this.#bytes = 0
    return batch
  }

  #flush(): void {
    if (this.#parcels.length > 0) outOfContext(() => this.#ref.tell('batch', this.#takeBatch()))
  }

  #beat(): void {
    for (const [link, untilMs] of this.#expiries) {
      if (untilMs > this.#clock.now()) break
      this.forget(link)
    }
    if (this.#links.size === 0 || this.#missedBeats++ >= missedBeatsMost) {
      this.#onClosed()
      for (const [link, path] of this.#links) void reportGone(this.#host, path, link)
      return
    }
    this.#clock.after(beatMs, () => this.#beat())
    void this.#askEdge()
  }

  async #askEdge(): Promise<void> {
    const answer = await this.#ref.ask('batch', this.#takeBatch()).catch(() => undefined)
    if (answer === this.#edge) this.#missedBeats = 0
  }
}

function sizeOf(output: RoomOutput): number {
  const overhead = 100
  if (output.type === 'message') return overhead + output.data.length + 3 * output.sockets.length
  if (output.type !== 'patches') return overhead
  return output.patches.reduce(
    (sum, [, members]) => sum + (typeof members === 'string' ? members.length : 0),
    overhead,
  )
}
