// This node's sockets and watchers of one room. If any output may be missing, they all end, and their clients return.
import { transientViewMsMin } from './room-views.ts'
import { outOfContext } from '../../../runtime/cell/context.ts'
import { roomName } from '../../../runtime/protocol/room-messages.ts'
import { Fault } from '../../../runtime/faults/fault.ts'
import { refAt } from '../../../runtime/messaging/ref.ts'
import { liveUnavailable } from '../live-views/live-node.ts'
import { AppClock } from '../../platform/app-clock.ts'
import { askRoom, reportGone } from './edge-channel.ts'
import { Delivery } from './delivery.ts'
import { LinkOrder } from './link-order.ts'
import type { Watch } from '../live-views/live-hub.ts'
import type { Ref } from '../../../runtime/definitions/actor.ts'
import type { Host } from '../../../runtime/cell/cell.ts'
import type { Watcher } from '../live-views/shared-value.ts'
import type { Applicant, AttributesBySocket, LinkId, LinkRequest, RoomOutput } from './room-protocol.ts'

/** How long an output may take after the room has answered the request that caused it. */
const outputMs = 5_000
/** Keeps a room that stops at once from being activated in a tight loop. */
const reactivateMs = 20
/** How long a frame of another protocol may wait in a mailbox and be handled. */
const frameMs = 60_000

/** A client's end of a connection. After `closed` or `failed` it gets no further call. */
export interface Peer {
  opened(): void
  deliver(delivery: Delivery): void
  /** The entity has closed it. */
  closed(code: number, reason: string): void
  failed(fault: Fault): void
  /** Precedes `failed` if the client has joined through another socket, and so has missed nothing. */
  replaced?(): void
}

interface Place {
  readonly id: string
  readonly attributes: Applicant['attributes']
  readonly peer: Peer
  /** Settles when the request to join is no longer repeated. */
  readonly joining: Promise<void>
  isOpen: boolean
  /** Data that is newer than what the room has stored. */
  update?: { readonly data: unknown }
}

export class RoomLink {
  readonly id: LinkId
  readonly order: LinkOrder
  readonly #host: Host
  readonly #clock: AppClock
  readonly #room: Ref
  readonly #onEnded: () => void
  /** By socket number. */
  readonly #places = new Map<number, Place>()
  readonly #watchers = new Map<number, Watcher>()
  readonly #syncs = new Map<number, PromiseWithResolvers<number | undefined>>()
  /** A sync that has not been sent yet, which any number of callers can share. */
  #nextViewSync: Promise<number | undefined> | undefined
  #nextSync: Promise<void> | undefined
  #lastNumber = 0
  #leaving = 0
  #endSeq: number | undefined
  /** Why the link has ended. */
  #fault: Fault | undefined

  constructor(host: Host, path: string, id: LinkId, onEnded: () => void) {
    this.id = id
    this.#host = host
    this.#clock = new AppClock(host.clock)
    this.#room = refAt(host, path)
    this.#onEnded = onEnded
    this.order = new LinkOrder(this.#clock, {
      output: (output) => this.#receive(output),
      gap: () => this.end(),
    })
  }

  /** Returns the socket's number. The peer learns the outcome. */
  join(applicant: Applicant, peer: Peer): number {
    const socket = ++this.#lastNumber
    const fail = (error: unknown): void => {
      if (this.#places.get(socket)?.isOpen !== false) return
      void this.leave(socket, 'lost')
      const { path } = this.#room
      const fault = Fault.wrap(error, 'request-failed', `Cannot join "${path}"`)
      const isNoRoom = fault.code === 'message-unknown' && fault.message.includes(`"${roomName}"`)
      peer.failed(isNoRoom ? liveUnavailable(path, 'its node runs a release without connections') : fault)
    }
    const expectJoined = (): void => {
      if (this.#places.get(socket)?.isOpen === false)
        this.#clock.after(outputMs, () => fail(this.#lossFault()))
    }
    const joining = this.#request({ ...applicant, type: 'join', socket }).then(expectJoined, fail)
    this.#places.set(socket, {
      id: applicant.id,
      attributes: applicant.attributes,
      peer,
      joining,
      isOpen: false,
    })
    return socket
  }

  attributes(): AttributesBySocket {
    return new Map(Array.from(this.#places, ([socket, { attributes }]) => [socket, attributes]))
  }

  /** Never rejects. */
  async leave(socket: number, reason: 'left' | 'lost'): Promise<void> {
    const place = this.#places.get(socket)
    if (place === undefined) return
    this.#places.delete(socket)
    this.#leaving++
    // A repeated join must not follow the leave.
    await place.joining
    await this.#request({ type: 'leave', socket, id: place.id, reason }).catch((error: unknown) =>
      this.end(error),
    )
    this.#leaving--
    this.#endIfUnused()
  }

  tell(socket: number, name: string, payload: unknown): void {
    const frame = this.#frameOf(socket, name, payload)
    if (frame !== undefined) this.#tell(frame)
  }

  /** Like `tell`, and waits for the handler's commit. */
  async ask(socket: number, name: string, payload: unknown): Promise<void> {
    const frame = this.#frameOf(socket, name, payload)
    if (frame !== undefined)
      await outOfContext(() => this.#room.ask(roomName, { ...frame, link: this.id }, { timeoutMs: frameMs }))
  }

  /** It does not activate the room. */
  update(socket: number, data: unknown): void {
    const place = this.#places.get(socket)
    if (place === undefined) return
    place.update = { data }
    if (this.order.isRunning) this.#sendData(socket, place)
  }

  /** Returns a function that ends the watch. It also ends when the watcher refuses a frame. */
  watch(watcher: Watcher): Pick<Watch, 'end' | 'catchUp'> {
    const watch = ++this.#lastNumber
    this.#watchers.set(watch, watcher)
    if (this.order.isRunning) this.#sendWatches([[watch, watcher]])
    else this.probe()
    return {
      end: () => this.#unwatch(watch),
      catchUp: async () => {
        const version = await this.#syncViews()
        return version !== undefined && this.#watchers.has(watch) ? { version } : undefined
      },
    }
  }

  /** Clients share a request, so that they cannot make the room compute its views at their own rate. */
  #syncViews(): Promise<number | undefined> {
    this.#nextViewSync ??= new Promise<void>((resolve) =>
      this.#clock.after(transientViewMsMin, resolve),
    ).then(() => {
      this.#nextViewSync = undefined
      return this.#requestSync(true, { withViews: true })
    })
    return this.#nextViewSync
  }

  /** Activates the room, and resolves once all that it has committed so far has been delivered. */
  sync(): Promise<void> {
    this.#nextSync ??= new Promise<void>((resolve) => this.#host.clock.later(resolve)).then(() =>
      this.#startSync(true),
    )
    return this.#nextSync
  }

  /** Like `sync`, and also waits until the room has handled the frames that were sent before. */
  flush(): Promise<void> {
    return this.#startSync(false)
  }

  /** Finds out whether output is missing, and ends the link if so. */
  probe(): void {
    this.sync().catch(() => undefined)
  }

  end(cause?: unknown): void {
    if (this.#fault !== undefined) return
    const fault = (this.#fault = this.#lossFault(cause))
    const [places, watchers] = [[...this.#places.values()], [...this.#watchers.values()]]
    this.#places.clear()
    this.#watchers.clear()
    this.#onEnded()
    void reportGone(this.#host, this.#room.path, this.id)
    for (const { peer } of places) peer.failed(fault)
    for (const watcher of watchers) watcher.fail(fault)
    for (const { reject } of this.#syncs.values()) reject(fault)
  }

  #receive(output: RoomOutput): void {
    switch (output.type) {
      case 'start':
        return this.#started(output.seq, new Set(output.sockets))
      case 'end':
        if (output.how === 'failed') return this.end()
        this.#endSeq = output.seq
        // The next session contacts only links with stored connections by itself.
        if (output.how === 'stopped' || this.#places.size === 0)
          this.#clock.after(reactivateMs, () => this.probe())
        return
      case 'message': {
        const delivery = new Delivery(output.data)
        for (const socket of output.sockets) this.#places.get(socket)?.peer.deliver(delivery)
        return
      }
      case 'patches':
        for (const [watch, members] of output.patches) this.#show(watch, members)
        return
      case 'synced':
        return this.#syncs.get(output.token)?.resolve(output.viewVersion)
      default:
        return this.#changePlace(output)
    }
  }

  #changePlace(output: Extract<RoomOutput, { socket: number }>): void {
    const place = this.#places.get(output.socket)
    if (place === undefined) return
    if (output.type === 'joined') {
      place.isOpen = true
      return place.peer.opened()
    }
    if (output.type === 'refused') void this.leave(output.socket, 'lost')
    this.#places.delete(output.socket)
    if (output.type === 'close') place.peer.closed(output.code, output.reason)
    else if (output.type === 'refused') place.peer.failed(output.fault)
    else {
      place.peer.replaced?.()
      place.peer.failed(liveUnavailable(this.#room.path, 'a newer socket has replaced this one'))
    }
    this.#endIfUnused()
  }

  #started(seq: number, sockets: ReadonlySet<number>): void {
    for (const [socket, place] of this.#places) {
      if (!place.isOpen) continue
      if (seq !== this.#endSeq || !sockets.has(socket)) return this.end()
      this.#sendData(socket, place)
    }
    if (this.#watchers.size > 0) this.#sendWatches([...this.#watchers])
  }

  #show(watch: number, members: string | Fault): void {
    const watcher = this.#watchers.get(watch)
    if (watcher === undefined) return this.#tell({ type: 'unwatch', watch })
    if (typeof members === 'string' && watcher.send(members)) return
    this.#unwatch(watch)
    if (typeof members !== 'string') watcher.fail(members)
  }

  #unwatch(watch: number): void {
    if (!this.#watchers.delete(watch)) return
    if (this.order.isRunning) this.#tell({ type: 'unwatch', watch })
    this.#endIfUnused()
  }

  #sendWatches(entries: readonly (readonly [number, Watcher])[]): void {
    const watches = entries.map(([watch, { viewer, isCompact = false }]) => ({ watch, viewer, isCompact }))
    this.#request({ type: 'watch', watches }, true).catch((error: unknown) => this.end(error))
  }

  #frameOf(socket: number, name: string, payload: unknown): LinkRequest | undefined {
    const place = this.#places.get(socket)
    if (place === undefined) return undefined
    if (!this.order.isRunning) this.#sendData(socket, place)
    return { type: 'frame', socket, id: place.id, name, payload }
  }

  #sendData(socket: number, { id, update }: Place): void {
    if (update !== undefined) this.#tell({ type: 'data', socket, id, data: update.data })
  }

  async #startSync(isUrgent: boolean): Promise<void> {
    if (isUrgent) this.#nextSync = undefined
    await this.#requestSync(isUrgent)
  }

  async #requestSync(isUrgent: boolean, options?: { readonly withViews: true }): Promise<number | undefined> {
    if (this.#fault !== undefined) throw this.#fault
    const [token, synced] = [++this.#lastNumber, Promise.withResolvers<number | undefined>()]
    const expectOutput = (): void => {
      if (this.#syncs.has(token)) this.#clock.after(outputMs, () => this.#syncs.has(token) && this.end())
    }
    this.#syncs.set(token, synced)
    this.#request({ type: 'sync', token, ...options }, isUrgent).then(expectOutput, (error: unknown) =>
      this.end(error),
    )
    return await synced.promise.finally(() => this.#syncs.delete(token))
  }

  #endIfUnused(): void {
    if (this.#places.size + this.#watchers.size + this.#leaving === 0) this.end()
  }

  /** A request waits behind a slow handler for as long as the room answers urgent ones. */
  async #request(request: LinkRequest, isUrgent = false): Promise<unknown> {
    for (;;) {
      try {
        return await askRoom(this.#host, this.#room.path, { ...request, link: this.id, isUrgent })
      } catch (error) {
        const { cause } = error as Error
        if (isUrgent || !Fault.is(cause) || cause.code !== 'ask-expired') throw error
        await this.sync()
      }
    }
  }

  #tell(request: LinkRequest): void {
    outOfContext(() => this.#room.tell(roomName, Object.assign(request, { link: this.id })))
  }

  #lossFault(cause?: unknown): Fault {
    const reason = Fault.is(cause)
      ? `it does not answer (${cause.code})`
      : 'some of its output may have been lost'
    return liveUnavailable(this.#room.path, reason)
  }
}
