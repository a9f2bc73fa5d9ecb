// A presence of Troupe's client at an entity with `connections`.
import { Fault } from '../../../../runtime/faults/fault.ts'
import { checkNotInternal } from '../../../../runtime/messaging/validation.ts'
import { decide } from '../../../apps/access-decision.ts'
import { requireSchema } from '../../../apps/user-payloads.ts'
import { clockOf, liveUnavailable } from '../../../features/live-views/live-node.ts'
import { messageName, readName } from '../client-message.ts'
import { decodePayload } from '../value-codec.ts'
import { ConnectionLimits } from './connection-limits.ts'
import { identityOf } from './identity.ts'
import type { WebSocket } from 'ws'
import type { ServerFrame } from '../../../client/protocol.ts'
import type { Caller } from '../../../commands/framework/access.ts'
import type { LiveEntity } from '../../../features/live-views/state-replica.ts'
import type { Node } from '../../../node.ts'
import type { OtherReleases } from '../other-releases.ts'
import type { Peer, RoomLink } from '../../../features/rooms/room-link.ts'

/** What a seat may have sent that its entity has not handled yet. A frame counts with at least `frameWeight`. */
const backlogBytesMost = 4_194_304
const frameWeight = 1_024
/** The entity is asked to confirm the frames after this much. */
const confirmBytes = 131_072

/** The seat's operation on its socket. */
export interface SeatChannel {
  readonly id: number
  readonly caller: Caller
  readonly controller: AbortController
  readonly socket: WebSocket
  readonly otherReleases: OtherReleases | undefined
  /** @throws {Fault} `auth-required` the caller's login has ended */
  confirmLogin(): Promise<void>
  /** Keeps the order with the client's other messages to this receiver. */
  inOrder(path: string, accept: () => Promise<void>): Promise<void>
  /** Ends the socket's operations that deliver this entity's data. The room itself decides on seats that are still joining. */
  endAll(path: string, fault: Fault): void
}

export interface SeatRequest {
  readonly entity: LiveEntity
  readonly link: RoomLink
  readonly id: string
  readonly data: unknown
  readonly secret: string | undefined
  opened(this: void): void
}

interface SeatFrame {
  /** Counts the seat's frames from 1. */
  readonly number: number
  readonly name: string
  readonly payload: unknown
  /** The payload as the client has sent it. */
  readonly json: unknown
}

export class Seat implements Peer {
  readonly opened: () => void
  readonly #node: Node
  readonly #channel: SeatChannel
  readonly #entity: LiveEntity
  readonly #link: RoomLink
  readonly #limits: ConnectionLimits
  readonly #number: number
  readonly #unwatchSilence: (() => void) | undefined
  /** `ended`: it has left, or another socket has replaced it. */
  #phase: 'joining' | 'admitted' | 'ended' = 'joining'
  #backlogBytes = 0
  #unconfirmedBytes = 0
  #framesReceived = 0
  /** One check of the login covers all frames that arrived before it began. */
  #framesWithLogin = 0

  constructor(node: Node, channel: SeatChannel, { entity, link, id, data, secret, opened }: SeatRequest) {
    this.opened = () => {
      if (this.#phase === 'joining') this.#phase = 'admitted'
      opened()
    }
    this.#node = node
    this.#channel = channel
    this.#entity = entity
    this.#link = link
    this.#limits = new ConnectionLimits(entity.definition.spec.connections ?? {}, clockOf(node))
    this.#unwatchSilence = this.#limits.watchSilence(channel.socket)
    this.#number = link.join({ id, ...identityOf(node, channel.caller), data, secret, isRaw: false }, this)
  }

  get path(): string {
    return this.#entity.path
  }

  isHeldBy({ id, kind }: Caller): boolean {
    const { caller, controller } = this.#channel
    return (
      this.#phase === 'admitted' && !controller.signal.aborted && caller.id === id && caller.kind === kind
    )
  }

  /** A frame has no reply, so one that is refused ends the seat with the reason. */
  receive(name: unknown, json: unknown, bytes: number): void {
    const { controller } = this.#channel
    const weight = Math.max(bytes, frameWeight)
    if (controller.signal.aborted) return
    try {
      this.#limits.countFrame(bytes)
      if (this.#backlogBytes > backlogBytesMost)
        throw liveUnavailable(this.#entity.path, 'it is too far behind this client')
      this.#backlogBytes += weight
      const frame = {
        number: ++this.#framesReceived,
        name: messageName(readName('message', name)),
        json,
        payload: decodePayload(json, 'exact'),
      }
      void this.#channel.inOrder(this.#entity.path, () => this.#forward(frame, weight))
    } catch (error) {
      controller.abort(error)
    }
  }

  update(data: unknown): void {
    this.#limits.countFrame(0)
    this.#link.update(this.#number, data)
  }

  /** Resolves once the seat has got all that the entity has committed so far, including a `close`. */
  caughtUp(): Promise<void> {
    return this.#link.sync()
  }

  /** Tells a moving client when the entity has all that the seat has sent, so that another socket may replace it. */
  async flush(): Promise<void> {
    await this.#channel.inOrder(this.#entity.path, () => Promise.resolve())
    // A failure ends the link, and with it this seat.
    await this.#link.flush().then(
      () => this.#report('flushed'),
      () => undefined,
    )
  }

  replaced(): void {
    this.#phase = 'ended'
    this.#report('replaced')
  }

  /** Only the first call counts. */
  leave(reason: 'left' | 'lost'): void {
    this.#phase = 'ended'
    this.#unwatchSilence?.()
    void this.#channel.inOrder(this.#entity.path, async () => void this.#link.leave(this.#number, reason))
  }

  deliver(json: string | Uint8Array): void {
    const { id, socket, controller } = this.#channel
    const fault = this.#limits.slowReaderFault(socket)
    if (fault !== undefined) controller.abort(fault)
    else if (!controller.signal.aborted) socket.send(`{"type":"data","id":${id},"value":${json as string}}`)
  }

  closed(code: number, reason: string): void {
    const { path } = this.#entity
    const fault = new Fault(
      'connection-closed',
      `"${path}" has closed the connection${reason && `: ${reason}`}`,
      {
        hint: 'Call presence() again to ask for a new one.',
        details: { code, reason },
      },
    )
    this.#channel.controller.abort(fault)
    this.#channel.endAll(path, fault)
  }

  failed(fault: Fault): void {
    this.#channel.controller.abort(fault)
  }

  #report(type: 'flushed' | 'replaced'): void {
    const { id, socket, controller } = this.#channel
    if (!controller.signal.aborted) socket.send(JSON.stringify({ type, id } satisfies ServerFrame))
  }

  async #forward(frame: SeatFrame, weight: number): Promise<void> {
    try {
      if (frame.number > this.#framesWithLogin) {
        const received = this.#framesReceived
        await this.#channel.confirmLogin()
        this.#framesWithLogin = received
      }
      await this.#authorize(frame)
      this.#link.tell(this.#number, frame.name, frame.payload)
      if ((this.#unconfirmedBytes += weight) >= confirmBytes) void this.#confirm()
    } catch (error) {
      // Later frames must not take effect without this one.
      void this.#link.leave(this.#number, 'lost')
      this.#channel.controller.abort(error)
    }
  }

  /** During a rollout, a message that this release lacks is checked by a node that has it. */
  async #authorize({ name, payload, json }: SeatFrame): Promise<void> {
    const { caller, otherReleases } = this.#channel
    const { path, definition } = this.#entity
    if (otherReleases !== undefined && !definition.understands(name)) {
      const body = { path, message: name, payload: json, codec: 'exact' }
      if (
        await otherReleases.check(definition.name, name, { action: 'tell', body, caller, isFromSeat: true })
      )
        return
    }
    const message = { action: 'tell', name, payload } as const
    const rules = await decide(this.#node, { caller, operation: 'message', path, message })
    checkNotInternal(path, definition, name)
    if (!this.#node.apps.access.hasRole(caller, 'operate')) requireSchema(path, definition, message)
    if (rules.length === 0)
      this.#node.apps.access.audit({
        caller,
        action: 'tell',
        resource: path,
        details: { input: { actor: path, message: name } },
      })
  }

  async #confirm(): Promise<void> {
    const bytes = this.#unconfirmedBytes
    this.#unconfirmedBytes = 0
    // A failure ends the link, and with it this seat.
    await this.#link.flush().catch(() => undefined)
    this.#backlogBytes -= bytes
  }
}
