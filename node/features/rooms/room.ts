// The part of a running entity that has its connections and its transient state.
import { numberingSpan } from '../../../runtime/contracts/journal.ts'
import { gateOf } from '../../../runtime/messaging/gate-of.ts'
import { erasingHolder, roomName } from '../../../runtime/protocol/room-messages.ts'
import { copyData } from '../../../runtime/base/copy-data.ts'
import { escapeText } from '../../../runtime/faults/escape.ts'
import { Fault } from '../../../runtime/faults/fault.ts'
import { CallEnvelope } from '../../../runtime/protocol/envelope.ts'
import { checkWritable, currentMessage } from '../../../runtime/cell/current-message.ts'
import { countedView } from '../live-views/counted-view.ts'
import { isolatedView } from '../live-views/state-copy.ts'
import { hasEnded, isClosure, memberOf, Members } from './members.ts'
import { encodeMessage, RoomConnection } from './room-connection.ts'
import { RoomSession } from './room-session.ts'
import { RoomViews } from './room-views.ts'
import { entityUnknown } from '../../../runtime/durable/existence.ts'
import { TransientState } from './transient-state.ts'
import { seatMissing } from './admission.ts'
import { resourcesClosed } from '../../../runtime/cell/cell-flags.ts'
import { askRoom } from './edge-channel.ts'
import { liveUnavailable } from '../live-views/live-node.ts'
import { audienceOf } from './audience.ts'
import { LoginAttributes } from './login-attributes.ts'
import type { TimerChange } from '../../../runtime/contracts/commit.ts'
import type { Viewer } from '../../../runtime/definitions/actor.ts'
import type { Cell } from '../../../runtime/cell/cell.ts'
import type { BroadcastOptions, Connection } from '../../../runtime/definitions/connections.ts'
import type { Atomic } from '../../../runtime/durable/atomic/atomic.ts'
import type { DurableTimer } from '../../../runtime/durable/delivery-state.ts'
import type { Durable } from '../../../runtime/durable/durable.ts'
import type { Gate } from '../../../runtime/messaging/output-gate.ts'
import type { CarriedTransient, RoomContext } from '../../../runtime/durable/room-context.ts'
import type { Message } from '../../../runtime/protocol/call-message.ts'
import type { Envelope } from '../../../runtime/protocol/envelope.ts'
import type { Reading } from '../live-views/view-round.ts'
import type { Audience } from './audience.ts'
import type { Member } from './members.ts'
import type { ConnectionOwner } from './room-connection.ts'
import type { LinkId, RoomOutput, RoomRequest } from './room-protocol.ts'

/** Connections of one entity, including those in their grace period. */
export const connectionsMax = 5_000

/** How the connections of a forgotten or erased room end. */
const deleted = { code: 4410, reason: 'deleted' }

export function openRoom(cell: Cell, durable: Durable): RoomContext {
  return new Room(cell, durable)
}

class Room implements RoomContext, ConnectionOwner {
  readonly #cell: Cell
  readonly #durable: Durable
  readonly #atomic: Atomic
  readonly #members: Members
  readonly #logins: LoginAttributes
  readonly #views: RoomViews
  readonly #handles = new Map<string, RoomConnection>()
  #table: { readonly members: readonly Member[]; readonly byId: Map<string, Connection> } | undefined
  #online: { readonly members: readonly Member[]; readonly audience: Audience } | undefined
  #session: RoomSession | undefined
  /** The last record before this session. */
  #startSeq: number
  /** The client whose `connected` is running. */
  #joining: Member | undefined
  readonly #transient: TransientState
  /** Sockets whose sessions have ended with the previous resources, or whose attributes are lost. They are being closed. */
  #orphans: Set<string> | undefined
  /** The cell's count of accepted messages at the last search for urgent requests. */
  #scanned = 0
  #isPassivating = false

  constructor(cell: Cell, durable: Durable) {
    this.#cell = cell
    this.#durable = durable
    this.#atomic = durable.atomic as Atomic
    this.#transient = new TransientState(cell)
    this.#members = new Members(cell, durable)
    this.#logins = new LoginAttributes(cell)
    this.#startSeq = this.#seq
    this.#views = new RoomViews(cell.host.clock, {
      read: () => this.#read(),
      emit: (link, output) => this.#emit(link, output),
    })
  }

  get connections(): ReadonlyMap<string, Connection> {
    const members = this.#members.all()
    if (this.#table?.members !== members) {
      const open = members.filter((member) => !hasEnded(member))
      this.#table = { members, byId: new Map(open.map((member) => [member.id, this.#handleOf(member)])) }
    }
    return this.#table.byId
  }

  get transient(): unknown {
    // A task may change it without any message.
    this.#views.changed()
    return this.#transient.value
  }

  set transient(value: unknown) {
    this.#views.changed()
    this.#transient.value = value
  }

  get #seq(): number {
    return this.#durable.stored.log.appendedSeq % numberingSpan
  }

  get isWatched(): boolean {
    return this.#views.isWatched
  }

  get holdsSessions(): boolean {
    return this.#socketsWithSessions().length > 0
  }

  fetchAttributes(): Promise<void> | undefined {
    const members = this.#members.online().filter(({ hasAttributes }) => hasAttributes === true)
    return members.length === 0 ? undefined : this.#logins.fetch(members)
  }

  start(): void {
    this.#transient.start()
    if (this.#session !== undefined) return
    this.#session = new RoomSession(this.#cell, this.#startSeq, this.#members.online())
    const lackAttributes = this.#members
      .online()
      .filter(({ id, hasAttributes }) => hasAttributes === true && !this.#logins.all.has(id))
    const orphans = [...new Set([...this.#socketsWithSessions(), ...lackAttributes])]
    if (orphans.length === 0) return
    this.#orphans = new Set(orphans.map(({ id }) => id))
    const fault = liveUnavailable(this.#cell.path, 'it has started again without the session of this socket')
    for (const { link, socket } of orphans) this.#emit(link, { type: 'refused', socket, fault })
  }

  /** A resource of `reopensOnUndo` is built from the state alone. Any other may know the sockets. */
  #socketsWithSessions(): Member[] {
    const { definition } = this.#cell
    const mayKnow = definition.resources.some(
      ([name]) => definition.spec.reopensOnUndo?.includes(name) !== true,
    )
    return mayKnow ? this.#members.online().filter(({ isRaw }) => isRaw) : []
  }

  requireSeat(caller: string | undefined): void {
    const isSeat = (member: Member): boolean =>
      member.caller === caller &&
      !hasEnded(member) &&
      member.hasOwnLogin !== true &&
      member.id !== this.#joining?.id
    if (!this.#members.all().some(isSeat)) throw seatMissing(this.#cell.path)
  }

  secretOf(id: string): string | undefined {
    return this.#joining?.id === id ? this.#joining.secret : undefined
  }

  attributesOf(id: string): Member['attributes'] {
    return this.#logins.all.get(id)
  }

  forget(): void {
    const cell = this.#cell
    for (const { link, socket } of this.#members.online())
      this.#emit(link, { type: 'close', socket, ...deleted }, this.#atomic.open)
    this.#stageTimers([...this.#members.closures(this.#members.all(), deleted), ...this.#members.removals()])
    this.#atomic.onCommit(() => {
      this.#handles.clear()
      if (cell.definition.resources.length > 0) cell.flags |= resourcesClosed
      this.#transient.rebuild()
    })
  }

  failed(envelope: Envelope, fault: Fault): ReturnType<RoomContext['failed']> {
    return this.#transient.failed(envelope, fault)
  }

  serveUrgent(): void {
    const cell = this.#cell
    const urgent = cell.mailbox.extract(
      cell.accepted - this.#scanned,
      ({ name, payload }) => name === roomName && (payload as RoomRequest).isUrgent === true,
    )
    this.#scanned = cell.accepted
    cell.handled += urgent.length
    for (const envelope of urgent) this.take(envelope)
  }

  willPassivate(): void {
    this.#views.publish()
    this.#isPassivating = true
  }

  stop(): void {
    const { gate, isLocked } = this.#atomic
    // A record may yet become durable, or a transaction commit, without its outputs.
    const losesOutputs = gate.isClosed || isLocked || this.#durable.fatalFault !== undefined
    const how = losesOutputs ? 'failed' : this.#isPassivating ? 'passivated' : 'stopped'
    this.#startSeq = this.#seq
    if (this.#cell.participant?.lock?.request.holder.startsWith(erasingHolder) === true)
      for (const { link, socket } of this.#members.online())
        this.#session?.send(link, { type: 'close', socket, ...deleted })
    this.#transient.stop()
    this.#session?.sendToAll({ type: 'end', seq: this.#seq, how })
    this.#session = undefined
    this.#views.clear()
  }

  find(id: string): Member | undefined {
    return this.#members.get(id)
  }

  broadcast(message: unknown, { except }: BroadcastOptions = {}): void {
    if (except && typeof except.id !== 'string')
      throw new TypeError('except takes one connection, not an id or a list')
    const members = this.#members.all()
    if (this.#online?.members !== members)
      this.#online = { members, audience: audienceOf(this.#members.online()) }
    this.#sendTo(this.#online.audience, message, except ? this.find(except.id) : undefined)
  }

  send(members: readonly Member[], message: unknown): void {
    this.#sendTo(audienceOf(members), message)
  }

  #sendTo(audience: Audience, message: unknown, except?: Member): void {
    const gate = gateOf(currentMessage(this.#cell))
    for (const { isRaw, links } of audience) {
      let data: string | Uint8Array | undefined
      for (const { link, sockets: all } of links) {
        const sockets = link === except?.link ? all.filter((socket) => socket !== except.socket) : all
        if (sockets.length === 0) continue
        data ??= encodeMessage(message, isRaw)
        this.#emit(link, { type: 'message', sockets, data }, gate)
      }
    }
  }

  close(id: string, code: number, reason: string): void {
    const cell = this.#cell
    const message = currentMessage(cell)
    if (!this.#atomic.isOpenFor(message) && !cell.definition.readOnly.has(message?.name ?? '')) {
      // A library's own timer has no message that could store the change.
      const request = (): unknown =>
        askRoom(cell.host, cell.path, { type: 'close', id, code, reason }).catch(() => undefined)
      return (gateOf(message) ?? this.#atomic.gate).hold(
        (fault) => void (fault ?? (this.#session && request())),
      )
    }
    checkWritable(cell, 'close a connection')
    this.#close(id, code, reason)
  }

  #close(id: string, code: number, reason: string): void {
    const member = this.find(id)
    if (member === undefined || hasEnded(member)) return
    const changes = [
      ...this.#members.changesFor([{ ...member, status: 'closed' }]),
      ...this.#members.closures([member], { code, reason }),
    ]
    if (this.#atomic.open === undefined) this.#atomic.appendAside(changes)
    else this.#stageTimers(changes)
    if (member.status === 'online')
      this.#emit(member.link, { type: 'close', socket: member.socket, code, reason }, this.#atomic.open)
  }

  take(envelope: Envelope): Envelope | 'taken' {
    const { origin, payload } = envelope
    try {
      const message = this.#serve(payload as RoomRequest, envelope)
      if (message !== undefined) return message
      if (origin !== undefined)
        this.#atomic.gate.hold((fault) =>
          fault === undefined ? origin.settle(undefined) : origin.refuse(fault),
        )
    } catch (error) {
      origin?.refuse(Fault.wrap(error, 'request-failed', `Cannot serve a connection of "${this.#cell.path}"`))
    }
    return 'taken'
  }

  takeTimer(timer: DurableTimer, withReceipt: () => Envelope): Envelope | 'taken' {
    const member = memberOf(timer)
    if (member === undefined) {
      if (isClosure(timer)) this.#stageTimers([{ key: timer.key }])
      else this.#callRoll()
      if (this.#cell.accepted === 1) this.#cell.host.passivateSoon(this.#cell)
      return 'taken'
    }
    const payload = {
      connection: this.#handleOf(member),
      reason: member.status === 'online' ? 'lost' : member.status,
    }
    const message = this.#messageFrom(member, withReceipt(), { name: 'disconnected', payload })
    this.#handles.delete(member.id)
    return message
  }

  ended(committed: Envelope | undefined): void {
    const joining = this.#joining
    this.#joining = undefined
    this.#views.changed()
    if (committed !== undefined && isTick(committed)) this.#views.ticked()
    if (committed !== undefined) this.#transient.endStreak(committed.name)
    const leaving = committed?.name === 'disconnected' ? committed.call?.connection : undefined
    if (leaving !== undefined) this.#logins.delete(leaving.id)
    if (joining === undefined) return
    if (committed?.name === 'connected') this.#emit(joining.link, { type: 'joined', socket: joining.socket })
    else for (const table of [this.#handles, this.#logins]) table.delete(joining.id)
  }

  timersChanged(): void {
    this.#members.timersChanged()
  }

  carryTransient(): CarriedTransient | undefined {
    const carried = this.#transient.carry()
    if (this.#logins.all.size === 0) return carried
    // No definition has this version, so the receiver builds its own transient state.
    return { ...(carried ?? { version: -1, data: undefined }), attributes: new Map(this.#logins.all) }
  }

  adoptTransient(carried: CarriedTransient): void {
    for (const [id, attributes] of carried.attributes ?? []) this.#logins.set(id, attributes)
    this.#transient.adopt(carried)
    this.#views.changed()
  }

  handover(): Message | undefined {
    const transient = this.carryTransient()
    return (
      transient && {
        name: roomName,
        payload: { type: 'handover', seq: this.#seq, transient } satisfies RoomRequest,
      }
    )
  }

  /** Returns the app's message, if the request stands for one. */
  #serve(request: RoomRequest, envelope: Envelope): Envelope | undefined {
    switch (request.type) {
      case 'join': {
        const { type: _, isUrgent: __, secret, ...applicant } = request
        return this.#join({ ...applicant, status: 'online' }, secret, envelope)
      }
      case 'seat':
        this.requireSeat(request.caller)
        break
      case 'close':
        this.#close(request.id, request.code, request.reason)
        break
      case 'frame':
      case 'data':
      case 'leave': {
        const member = this.find(request.id)
        // What a closed or replaced socket still sends is ignored.
        if (member?.status !== 'online' || member.link !== request.link || member.socket !== request.socket)
          break
        if (request.type === 'frame')
          return this.#orphans?.has(member.id) === true ? undefined : this.#frame(member, envelope, request)
        if (request.type === 'data') this.#handleOf(member).data = copyData(request.data)
        else this.#store([{ ...member, status: request.reason }])
        break
      }
      case 'watch':
        this.#views.add(request.link, request.watches)
        break
      case 'unwatch':
        this.#views.remove(request.link, request.watch)
        break
      case 'sync': {
        // After a move, the link may not have registered its watches yet.
        const hasViews = request.withViews === true && this.#views.has(request.link) && this.#atomic.mayRead
        if (hasViews) this.#views.publish()
        this.#emit(request.link, {
          type: 'synced',
          token: request.token,
          ...(hasViews && { viewVersion: this.#seq }),
        })
        break
      }
      case 'gone':
        this.#dropLink(request.link)
        break
      case 'handover':
        if (request.seq === this.#startSeq) this.adoptTransient(request.transient)
    }
    return undefined
  }

  /** @throws {Fault} `presence-too-large` `service-unavailable` */
  #join(member: Member, secret: string | undefined, envelope: Envelope): Envelope | undefined {
    const closure = this.#members.closureOf(member.id)
    if (closure !== undefined) {
      this.#emit(member.link, { type: 'close', socket: member.socket, ...closure })
      return undefined
    }
    const known = this.find(member.id)
    const attempt = `Cannot join "${this.#cell.path}"`
    if (this.#cell.definition.spec.connections === undefined || (known !== undefined && hasEnded(known)))
      throw new Fault(
        'service-unavailable',
        `${attempt}: ${known ? 'it has yet to handle "disconnected" for this client' : 'its node runs a release without connections'}`,
        { hint: 'Retry. If this lasts, look at "stuck" and "nodes".' },
      )
    if (known === undefined) {
      if (this.#members.all().length >= connectionsMax)
        throw new Fault('presence-too-large', `${attempt}: it has ${connectionsMax} connections`, {
          hint: 'Spread the clients over several entities.',
        })
      this.#orphans?.delete(member.id)
      this.#stage(this.#toStore(member))
      this.#joining = { ...member, secret }
      return this.#messageFrom(member, envelope, { name: 'connected', payload: this.#handleOf(member) })
    }
    const stored = this.#toStore(member)
    // A repeated request gets no second `joined`, because that would hide the loss of what followed the first.
    if (known.link === member.link && known.socket === member.socket) return undefined
    this.#orphans?.delete(member.id)
    this.#store([stored])
    this.#handleOf(member).data = copyData(member.data)
    if (known.status === 'online') this.#emit(known.link, { type: 'replaced', socket: known.socket })
    this.#emit(member.link, { type: 'joined', socket: member.socket })
    return undefined
  }

  /** Attributes may have tokens and personal data, so they stay in memory. */
  #toStore({ attributes = {}, ...member }: Member): Member {
    this.#logins.set(member.id, attributes)
    return this.#logins.all.has(member.id) ? { ...member, hasAttributes: true } : member
  }

  /** A seat's message has no reply. If this release lacks its handler, the seat ends, so that its client learns of the loss. */
  #frame(member: Member, envelope: Envelope, frame: Message): Envelope {
    if (!member.isRaw && !this.#cell.definition.understands(frame.name)) {
      const fault = new Fault(
        'service-unavailable',
        `Cannot send "${escapeText(frame.name, 100)}" to "${this.#cell.path}": its node runs a release without that message`,
        { hint: 'Check the name, or send it again after the rollout.' },
      )
      this.#store([{ ...member, status: 'lost' }])
      this.#emit(member.link, { type: 'refused', socket: member.socket, fault })
    }
    return this.#messageFrom(member, envelope, frame, true)
  }

  /** An edge reports a link that it no longer has. */
  #callRoll(): void {
    this.#session?.sendToAll({ type: 'synced', token: 0 })
    this.#stage()
  }

  #dropLink(link: LinkId): void {
    const lost = this.#members.online().filter((member) => member.link === link)
    if (lost.length > 0)
      this.#store(lost.map((member) => Object.assign({}, member, { status: 'lost' as const })))
    this.#views.remove(link)
    this.#atomic.gate.hold(() => this.#session?.forget(link))
  }

  #messageFrom(member: Member, wrapper: Envelope, { name, payload }: Message, isFrame = false): Envelope {
    return new CallEnvelope(
      { to: this.#cell, name, payload, from: undefined, origin: wrapper.origin, isFromPeer: false },
      {
        wrapper,
        metadata: Object.freeze({ caller: member.caller }),
        isExternal: isFrame,
        // Troupe's client chooses the message's name.
        isUntrusted: isFrame && !member.isRaw,
        connection: this.#handleOf(member),
      },
    )
  }

  #handleOf(member: Member): RoomConnection {
    const handle = this.#handles.get(member.id) ?? new RoomConnection(this, member)
    this.#handles.set(member.id, handle)
    return handle
  }

  /** As a part of the message that is running or about to run. */
  #stage(...members: Member[]): void {
    this.#stageTimers(this.#members.changesFor(members))
  }

  #stageTimers(changes: readonly TimerChange[]): void {
    for (const change of changes) (this.#durable.stage().timers ??= []).push(change)
  }

  /** In a record of their own. */
  #store(members: readonly Member[]): void {
    this.#atomic.appendAside(this.#members.changesFor(members))
  }

  #emit(link: LinkId, output: RoomOutput, gate: Gate = this.#atomic.gate): void {
    gate.hold((fault) => {
      if (fault === undefined) this.#session?.send(link, output)
    })
  }

  #read(): Reading | undefined {
    const [cell, atomic] = [this.#cell, this.#atomic]
    if (!atomic.mayRead) return undefined
    const view = isolatedView<Viewer>(
      (state, viewer) => {
        if (atomic.isMissing) throw entityUnknown(cell)
        return cell.definition.spec.view?.(state, viewer, this.#transient.value)
      },
      atomic.open === undefined ? cell.state : atomic.stateFor(undefined),
    )
    return { version: this.#seq, valueFor: countedView(cell.host, cell, view) }
  }
}

/** The message of a timer that the room keeps in memory. */
function isTick({ origin, call }: Envelope): boolean {
  return origin?.isAsk === false && origin.receipt === undefined && call?.isExternal !== true
}
