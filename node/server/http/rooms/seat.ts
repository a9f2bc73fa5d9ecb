// A presence of Troupe's client at an entity with `connections`.
import { Fault } from '../../../../runtime/faults/fault.ts'
import { checkNotInternal } from '../../../../runtime/messaging/validation.ts'
import { decide } from '../../../apps/access-decision.ts'
import { standingOf, stillStands } from '../live/standing-decision.ts'
import { requireSchema } from '../../../apps/user-payloads.ts'
import { clockOf, liveUnavailable } from '../../../features/live-views/live-node.ts'
import { messageName, readName } from '../client-message.ts'
import { decodePayload } from '../value-codec.ts'
import { ConnectionLimits } from './connection-limits.ts'
import { identityOf } from './identity.ts'
import type { WebSocket } from 'ws'
import type { StandingDecision } from '../live/standing-decision.ts'
import type { Delivery } from '../../../features/rooms/delivery.ts'
import type { Cancellation } from '../sockets/cancellation.ts'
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
  readonly controller: Cancellation
  readonly socket: WebSocket
  readonly otherReleases: OtherReleases | undefined
  /** Returns a promise only if the login needs one. @throws {Fault} `auth-required` the caller's login has ended */
  confirmLogin(): Promise<void> | undefined
  send(frame: ServerFrame): void
  /** The room has admitted the seat. */
  admitted(): void
  /** No earlier message of the client to this receiver is being checked. */
  isIdle(path: string): boolean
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
  readonly #id: string
  #admit: (() => void) | undefined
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
  /** By message. Only a frame with a payload shows that its message has a schema. */
  #allowed: Map<string, StandingDecision & { readonly hasSchema: boolean }> | undefined

  constructor(node: Node, channel: SeatChannel, { entity, link, id, data, secret }: SeatRequest) {
    this.#id = id
    this.#node = node
    this.#channel = channel
    this.#entity = entity
    this.#link = link
    this.#limits = new ConnectionLimits(entity.definition.spec.connections ?? {}, clockOf(node))
    this.#unwatchSilence = this.#limits.watchSilence(channel.socket)
    this.#number = link.join({ id, ...identityOf(node, channel.caller), data, secret, isRaw: false }, this)
  }

  /** Resolves once the room has admitted it. */
  admission(): Promise<void> {
    return new Promise((resolve) => (this.#admit = resolve))
  }

  opened(): void {
    if (this.#phase === 'joining') this.#phase = 'admitted'
    // It precedes the messages that `connected` has sent.
    this.#channel.send({ type: 'subscribed', id: this.#channel.id, value: this.#id, isConnection: true })
    this.#channel.admitted()
    this.#admit?.()
    this.#admit = undefined
  }

  end(): void {
    this.leave('lost')
  }

  get path(): string {
    return this.#entity.path
  }

  isHeldBy({ id, kind }: Caller): boolean {
    const { caller, controller } = this.#channel
    return this.#phase === 'admitted' && !controller.aborted && caller.id === id && caller.kind === kind
  }

  /** A frame has no reply, so one that is refused ends the seat with the reason. */
  receive(name: unknown, json: unknown, bytes: number): void {
    const { controller } = this.#channel
    const weight = Math.max(bytes, frameWeight)
    if (controller.aborted) return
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
      if (this.#isAllowed(frame) && this.#channel.isIdle(this.#entity.path)) this.#pass(frame, weight)
      else void this.#channel.inOrder(this.#entity.path, () => this.#forward(frame, weight))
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

  deliver(delivery: Delivery): void {
    const { id, socket, controller } = this.#channel
    const fault = this.#limits.slowReaderFault(socket)
    if (fault !== undefined) controller.abort(fault)
    else if (!controller.aborted) delivery.sendTo(socket, id)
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
    if (!controller.aborted) socket.send(JSON.stringify({ type, id } satisfies ServerFrame))
  }

  #isAllowed({ name, payload }: SeatFrame): boolean {
    const known = this.#allowed?.get(name)
    if (known === undefined || (payload !== undefined && !known.hasSchema)) return false
    return stillStands(this.#node, this.#channel.caller, known)
  }

  /** Needs no promise, unless the login does. */
  #pass(frame: SeatFrame, weight: number): void {
    const confirming = this.#channel.confirmLogin()
    if (confirming === undefined) this.#tell(frame, weight)
    else void this.#channel.inOrder(this.#entity.path, () => this.#forward(frame, weight, confirming))
  }

  #tell({ name, payload }: SeatFrame, weight: number): void {
    this.#link.tell(this.#number, name, payload)
    if ((this.#unconfirmedBytes += weight) >= confirmBytes) void this.#confirm()
  }

  async #forward(frame: SeatFrame, weight: number, confirming?: Promise<void>): Promise<void> {
    try {
      if (frame.number > this.#framesWithLogin) {
        const received = this.#framesReceived
        await (confirming ?? this.#channel.confirmLogin())
        this.#framesWithLogin = received
      }
      if (!this.#isAllowed(frame)) await this.#authorize(frame)
      this.#tell(frame, weight)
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
    const attempt = { caller, operation: 'message', path, message } as const
    const rules = await decide(this.#node, attempt)
    checkNotInternal(path, definition, name)
    if (!this.#node.apps.access.hasRole(caller, 'operate')) {
      requireSchema(path, definition, message)
      const standing = standingOf(this.#node, attempt, rules)
      if (standing !== undefined)
        (this.#allowed ??= new Map()).set(name, { ...standing, hasSchema: payload !== undefined })
    }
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
