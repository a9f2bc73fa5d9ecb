// The socket that a client has moved away from. It stays open until the requests on it have ended.
//
// A message on the new socket could overtake one on this socket. So an actor's next messages wait until a reply shows
// that the earlier ones have arrived. If that takes long, they use this socket too, because the reply may depend on them.
import type { Fault } from '../../runtime/faults/fault.ts'
import type { Alarm } from '../../runtime/contracts/clock.ts'
import type { ServiceSocket } from './service-socket.ts'
import type { ServerFrame } from './protocol.ts'

const holdMs = 250

interface MovedOperation {
  fromPrevious(frame: ServerFrame): void
  previousLost(fault: Fault, mayHaveStarted: boolean): void
  /** On the current socket. */
  send(): void
  takeFrame(): string
}

export interface PreviousSocketDeps {
  schedule(run: () => void, delayMs: number): Alarm
  /** Undefined if it has ended. */
  find(id: number): MovedOperation | undefined
  closed(): void
  /** For the operations that may have taken effect. */
  readonly lossFault: Fault
}

interface ActorOrder {
  /** Sent on this socket, and not known to have arrived. Oldest first. */
  unconfirmed: number[]
  readonly held: number[]
  timer?: Alarm | undefined
}

export class PreviousSocket {
  readonly socket: ServiceSocket
  readonly #deps: PreviousSocketDeps
  /** The operations on this socket, with the receivers of those that are messages. */
  readonly #open = new Map<number, string | undefined>()
  readonly #actors = new Map<string, ActorOrder>()
  #isClosed = false

  constructor(socket: ServiceSocket, deps: PreviousSocketDeps) {
    this.socket = socket
    this.#deps = deps
    socket.use({ receive: (frame) => this.#receive(frame), lost: () => this.close() })
    socket.send({ type: 'moved' })
  }

  has(id: number): boolean {
    return this.#open.has(id)
  }

  /** Call in the order in which the operations were sent. */
  add(id: number, actor: string | undefined): void {
    this.#open.set(id, actor)
    if (actor === undefined) return
    const order = this.#actors.get(actor) ?? { unconfirmed: [], held: [] }
    order.unconfirmed.push(id)
    this.#actors.set(actor, order)
  }

  /** @returns whether the message has to wait; it is then sent later, on either socket */
  holds(id: number, actor: string): boolean {
    const order = this.#actors.get(actor)
    if (order === undefined) return false
    if (!order.held.includes(id)) order.held.push(id)
    order.timer ??= this.#deps.schedule(() => this.#sendHere(actor, order), holdMs)
    return true
  }

  /** The operation stays open until the node confirms its end, because a cancelled message may still arrive. */
  cancel(id: number): void {
    if (this.has(id)) this.socket.send({ type: 'cancel', id })
  }

  closeIfUnused(): void {
    if (this.#open.size === 0) this.close()
  }

  /** @param started if the node has said so, the only operations that it has started */
  close(started?: readonly number[]): void {
    if (this.#isClosed) return
    this.#isClosed = true
    this.socket.close()
    const open = [...this.#open.keys()]
    const orders = [...this.#actors.values()]
    this.#open.clear()
    this.#actors.clear()
    for (const { timer } of orders) timer?.cancel()
    this.#deps.closed()
    for (const id of open)
      this.#deps.find(id)?.previousLost(this.#deps.lossFault, started?.includes(id) !== false)
    for (const id of orders.flatMap(({ held }) => held)) this.#deps.find(id)?.send()
  }

  #receive(frame: ServerFrame): void {
    if (frame.type === 'heartbeat') return frame.started === undefined ? undefined : this.close(frame.started)
    if (!this.has(frame.id)) return
    const actor = this.#open.get(frame.id)
    if (frame.type === 'result' || frame.type === 'error') this.#open.delete(frame.id)
    if (actor !== undefined && frame.type !== 'caller') this.#confirm(actor, frame.id, frame.type !== 'error')
    this.#deps.find(frame.id)?.fromPrevious(frame)
    this.closeIfUnused()
  }

  /** A refusal may come from the node instead of the actor, and then says nothing about earlier messages. */
  #confirm(actor: string, id: number, hasArrived: boolean): void {
    const order = this.#actors.get(actor)
    if (order === undefined) return
    order.unconfirmed = order.unconfirmed.filter((one) => (hasArrived ? one > id : one !== id))
    if (order.unconfirmed.length > 0) return
    order.timer?.cancel()
    this.#actors.delete(actor)
    for (const held of order.held) this.#deps.find(held)?.send()
  }

  #sendHere(actor: string, order: ActorOrder): void {
    order.timer = undefined
    for (const id of order.held.splice(0)) {
      const frame = this.#deps.find(id)?.takeFrame()
      if (frame === undefined) continue
      this.add(id, actor)
      this.socket.send(frame)
    }
  }
}
