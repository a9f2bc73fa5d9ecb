// Serves one client of the WebSocket API: calls, messages, streams with flow control, subscriptions and live data.
import { once } from 'node:events'
import { Fault } from '../../../../runtime/fault.ts'
import { quotesBug } from '../../../../runtime/faults/bug-text.ts'
import { cancelledFault } from '../../../../runtime/scheduling/timeout.ts'
import { renderOutput } from '../../../commands/framework/description.ts'
import { streamWindow, watchWindow } from '../../../client/protocol.ts'
import { askAccepted, readName, receiverOf } from '../client-message.ts'
import { requestInvalid, serviceUnavailable } from '../fault-status.ts'
import { asObject, checkDepth, checkNumbers, parseObject } from '../json.ts'
import { toJson } from '../../../platform/to-json.ts'
import { queryFor } from '../query-gateway.ts'
import { isForUsers } from '../../../cluster/shutdown/request-gate.ts'
import type { MovableSession } from '../../../cluster/shutdown/client-moves.ts'
import { sendInParts } from './frame-parts.ts'
import { RefusedAsks } from './refused-asks.ts'
import { pump } from './pump.ts'
import { Reservation, ValueCounter, requestsFull, smallRequestBytes } from '../limits/request-memory.ts'
import { encodeReply, readCodec } from '../value-codec.ts'
import { Cancellation } from './cancellation.ts'
import { isThenable } from '../../../../runtime/thenable.ts'
import { DeliveryGuard } from '../live/delivery-guard.ts'
import type { Watch } from '../../../features/live-views/live-hub.ts'
import type { Seat } from '../rooms/seat.ts'
import type { Subject } from '../live/delivery-guard.ts'
import type { Recheck } from '../login/authenticator.ts'
import type { IncomingMessage } from 'node:http'
import type { WebSocket } from 'ws'
import type { Caller } from '../../../commands/framework/access.ts'
import type { Codec, ServerFrame } from '../../../client/protocol.ts'
import type { HttpContext } from '../http-context.ts'
import type { JsonObject } from '../json.ts'
import type { LiveChannel, LiveType } from '../live/live-gateway.ts'

/** Requests, streams and subscriptions that one WebSocket may have open. */
export const socketOperationsMax = 1_024
/** Unsent bytes at which a slow client is disconnected. */
export const socketBufferBytesMax = 16_777_216
/** Unsent bytes at which streams pause, whatever their credit, and watches skip changes. */
const pauseBytes = 1_048_576

interface FrameSize {
  readonly bytes: number
  readonly values: number
}

interface OpenOperation {
  readonly id: number
  readonly type: unknown
  readonly token: string | undefined
  /** The caller whom the client expects. */
  readonly as: unknown
  /** A token of that caller, if the client does not know their name. */
  readonly madeWith: unknown
  /** The client understands `marked`. */
  readonly marks: boolean
  /** Unset while a `mark` is being answered. */
  catchUp?: Watch['catchUp'] | undefined
  readonly controller: Cancellation
  /** A stop waits for requests and, if it has a deadline, for apps' streams. All else ends with the socket. */
  awaited: 'request' | 'stream' | undefined
  /** Set once the token has been checked. */
  caller?: Caller
  /** Stream records or patches that may be sent before the next acknowledgement. */
  credit: number
  resume?: (() => void) | undefined
  guard?: DeliveryGuard
  /** The entity or topic whose data it delivers. */
  subject?: string
  /** A presence that its room has not admitted yet. */
  isJoining?: boolean
  /** The client acknowledges its patches. */
  readonly acks: boolean
  update?: (value: unknown) => void
  /** An update that arrived before the operation was ready for it. */
  early?: { readonly value: unknown }
  recheck?: Recheck
  /** The user for whom it stays open, if it ends when the socket becomes somebody else's. */
  owner?: string
  /** Of the values sent to the client. */
  codec?: Codec | undefined
}

export class SocketSession implements MovableSession {
  hasAppTraffic = false
  /** `leaving`: the client is asked to move · `moved`: it only finishes its requests here. */
  #phase: 'serving' | 'leaving' | 'moved' | 'disconnected' = 'serving'
  readonly #socket: WebSocket
  readonly #request: IncomingMessage
  readonly #context: HttpContext
  readonly #onSlow: () => void
  readonly #operations = new Map<number, OpenOperation>()
  /** By the id of their presence. */
  readonly #seats = new Map<number, Seat>()
  /** Watches that have skipped a change, and get a snapshot once the client has read what was sent. */
  readonly #behind = new Set<() => void>()
  #token: string | undefined
  /** At the last operation. A mount's login needs no token. */
  #wasAnonymous = true
  #sendsParts = false
  #refusedAsks: RefusedAsks | undefined
  /** By receiver. An actor's messages are accepted one at a time, so that they reach it in the order sent. */
  readonly #lastAccepted = new Map<string, Promise<unknown>>()

  constructor(socket: WebSocket, request: IncomingMessage, context: HttpContext, onSlow: () => void) {
    this.#socket = socket
    this.#request = request
    this.#context = context
    this.#onSlow = onSlow
    this.#token = context.tokenOf(request)
  }

  listen(): void {
    this.#socket.on('message', (data: Buffer) => {
      if (this.#phase === 'disconnected') return
      try {
        const values = new ValueCounter()
        // The memory of a small request is not counted.
        if (data.length > smallRequestBytes) values.add(data)
        const text = data.toString()
        if (text.startsWith('[')) return this.#receiveSend(text, data.length)
        this.#receive(parseObject(text), { bytes: data.length, values: values.count })
      } catch (error) {
        if (Fault.is(error) && error.code === 'request-too-large')
          this.#socket.close(1009, `${error.code}: ${error.message}`)
        else this.#socket.close(1008, 'request-invalid: expected a JSON object with a new integer id')
      }
    })
    this.#socket.on('close', (code) => {
      // The client has been closed, or its page has been left.
      const hasLeft =
        (code === 1000 || code === 1001) &&
        this.#phase === 'serving' &&
        !this.#context.listener.stopping.aborted
      if (hasLeft) for (const seat of this.#seats.values()) seat.leave('left')
      for (const { controller } of this.#operations.values()) controller.abort(cancelledFault())
    })
  }

  get isMoving(): boolean {
    return this.#phase === 'moved' && this.#operations.values().some(({ subject }) => subject !== undefined)
  }

  get isIdle(): boolean {
    return !this.isMoving && this.#operations.values().every(({ awaited }) => awaited === undefined)
  }

  /** Answers a client that has asked for parts. */
  greet({ id, kind }: Caller): void {
    this.#sendsParts = true
    this.send({ type: 'heartbeat', greeting: { caller: kind === 'anonymous' ? undefined : id } })
  }

  beat(): void {
    this.send({
      type: 'heartbeat',
      nodes: this.#context.nodeUrls?.(),
      isLeaving: this.#phase === 'leaving' || undefined,
    })
  }

  setLeaving(isLeaving: boolean): void {
    if (this.#phase !== (isLeaving ? 'serving' : 'leaving')) return
    this.#phase = isLeaving ? 'leaving' : 'serving'
    this.beat()
  }

  disconnect(reason: string): void {
    this.#phase = 'disconnected'
    this.send({ type: 'heartbeat', started: [...this.#operations.keys()] })
    this.#socket.close(1013, reason)
  }

  async isAnonymous(): Promise<boolean> {
    return (await this.#context.authenticator.authenticate(this.#token, this.#request)).kind === 'anonymous'
  }

  send(frame: ServerFrame, flushed?: () => void): void {
    const socket = this.#socket
    if (socket.readyState !== socket.OPEN) return
    if (socket.bufferedAmount > socketBufferBytesMax) this.#onSlow()
    else
      this.#write(
        'codec' in frame && frame.codec !== undefined ? JSON.stringify(frame) : toJson(frame),
        flushed,
      )
  }

  #write(text: string, flushed?: () => void): void {
    if (this.#sendsParts) sendInParts(this.#socket, text, flushed)
    else this.#socket.send(text, flushed)
  }

  #receiveSend(text: string, bytes: number): void {
    const [id, name, payload] = JSON.parse(text) as unknown[]
    if (typeof id !== 'number' || typeof name !== 'string')
      throw requestInvalid('expected [id, message, payload]')
    checkNumbers(text)
    this.#seats.get(id)?.receive(name, payload, bytes)
  }

  #receive(frame: JsonObject, size: FrameSize): void {
    const { type, id, token, count } = frame
    if (type === 'moved') return this.#moved()
    if (type === 'ping' && this.#sendsParts) return this.beat()
    if (type === 'auth') {
      this.#token = typeof token === 'string' ? token : undefined
      return void this.#endForeign([...this.#operations.values()])
    }
    if (typeof id !== 'number' || !Number.isSafeInteger(id)) throw requestInvalid('"id" must be an integer')
    const open = this.#operations.get(id)
    if (type === 'cancel') {
      if (this.#phase !== 'moved') this.#seats.get(id)?.leave('left')
      open?.controller.abort(cancelledFault())
    } else if (type === 'update') {
      if (open !== undefined) update(open, frame['value'])
    } else if (type === 'mark') {
      if (open !== undefined) void this.#mark(open)
    } else if (type === 'ack') {
      if (open === undefined || typeof count !== 'number' || count < 1) return
      open.credit = Math.min(streamWindow, open.credit + count)
      open.resume?.()
    } else if (open === undefined) void this.#serve(id, frame, size)
    else throw requestInvalid('"id" is in use')
  }

  /** A write may also have changed what the caller may see. The client then opens the watch again, and learns the result. */
  async #mark(operation: OpenOperation): Promise<void> {
    const { id, catchUp, controller } = operation
    const { authenticator, guard } = this.#context
    if (catchUp === undefined) return
    operation.catchUp = undefined
    const reached = await Promise.try(async () => {
      const caller = await authenticator.authenticate(operation.token, this.#request)
      guard.checkRate(caller, this.#request)
      if (JSON.stringify(caller) !== JSON.stringify(operation.caller)) return undefined
      await operation.recheck?.(caller)
      return await catchUp()
    }).catch(() => undefined)
    const answer = (): void => {
      operation.catchUp = catchUp
      if (!controller.aborted) this.send({ type: 'marked', id, isCurrent: reached !== undefined, ...reached })
    }
    if (operation.guard === undefined || reached === undefined) answer()
    else operation.guard.pass(answer)
  }

  #moved(): void {
    if (this.#phase === 'moved') return
    this.#phase = 'moved'
    for (const seat of this.#seats.values()) void seat.flush()
  }

  async #serve(id: number, frame: JsonObject, { bytes, values }: FrameSize): Promise<void> {
    const { listener } = this.#context
    const { type } = frame
    const isAwaited = type === 'call' || type === 'ask' || type === 'tell' || type === 'query'
    const operation: OpenOperation = {
      awaited: isAwaited ? 'request' : undefined,
      id,
      type,
      token: this.#token,
      as: frame['as'],
      madeWith: frame['madeWith'],
      marks: frame['marks'] === true,
      acks: frame['acks'] === true,
      controller: new Cancellation(),
      credit: streamWindow,
    }
    if (type !== 'call' && type !== 'stream') this.hasAppTraffic = true
    this.#operations.set(id, operation)
    if (isAwaited) listener.counts.active++
    const memory = new Reservation()
    const trace =
      isAwaited || type === 'stream' || type === 'ask-stream'
        ? this.#context.traces?.ofFrame(type)
        : undefined
    try {
      if (isAwaited) this.#refuseIfStopping()
      if (type === 'ask-stream') this.#awaitStream(operation)
      if (this.#operations.size > socketOperationsMax) throw operationsFull()
      if (!memory.resize(bytes, values, this.#token === undefined && this.#wasAnonymous)) throw requestsFull()
      const turn = listener.queue?.admit(type === 'call')
      if (turn !== undefined) await turn
      // A tell must not be lost because its client has closed the socket right after sending it.
      if (turn !== undefined && !isAwaited) operation.controller.signal.throwIfAborted()
      const value = await (trace?.run(() => this.#run(operation, frame)) ?? this.#run(operation, frame))
      this.send({ type: 'result', id, value, codec: operation.codec })
    } catch (error) {
      const { signal } = operation.controller
      const fault = this.#context.report(signal.aborted ? signal.reason : error, operation.caller, trace)
      this.send({ type: 'error', id, error: fault.toJSON() })
    } finally {
      trace?.end()
      memory.release()
      this.#operations.delete(id)
      this.#seats.delete(id)
      if (isAwaited) listener.counts.active--
      if (operation.awaited === 'stream') listener.socketStreams--
    }
  }

  #refuseIfStopping(): void {
    const { listener, clients } = this.#context
    if (listener.stopping.aborted && this.#phase !== 'moved' && clients?.servesStragglers !== true)
      listener.stopping.throwIfAborted()
  }

  #awaitStream(operation: OpenOperation): void {
    this.#refuseIfStopping()
    operation.awaited = 'stream'
    this.#context.listener.socketStreams++
  }

  /** A stream or a watch cannot be forwarded, so its client moves, and a watch starts again there by itself. */
  #redirectToOtherRelease(name: string): never {
    this.setLeaving(true)
    throw serviceUnavailable(`running a release without "${name}"`)
  }

  #run(operation: OpenOperation, frame: JsonObject): Promise<unknown> {
    const { type, input = {} } = frame
    switch (type) {
      case 'call':
      case 'stream':
        checkDepth(input)
        return this.#runCommand(operation, frame, asObject(input))
      case 'ask':
      case 'tell':
      case 'ask-stream':
        operation.codec = readCodec(frame['codec'] ?? asObject(input)['codec'])
        return this.#sendMessage(operation, frame, asObject(input))
      case 'query':
        operation.codec = readCodec(asObject(input)['codec'])
        return this.#admit(operation).then((caller) => queryFor(this.#context.node, caller, asObject(input)))
      case 'subscribe':
        operation.codec = readCodec(frame['codec'])
        return this.#subscribe(operation, readName('topic', frame['topic']), frame['keys'] === true)
      case 'watch':
      case 'watch-query':
      case 'watch-read':
      case 'presence':
      case 'events':
        operation.codec = 'exact'
        operation.isJoining = type === 'presence'
        if (type !== 'events') operation.credit = operation.acks ? watchWindow : Infinity
        return this.#serveLive(operation, type, asObject(input))
      default:
        throw requestInvalid('"type" is not a known frame type')
    }
  }

  async #admit(operation: OpenOperation): Promise<Caller> {
    const { id, token, as } = operation
    const found = this.#context.authenticator.authenticate(token, this.#request)
    const caller = isThenable(found) ? await found : found
    operation.caller = caller
    this.#wasAnonymous = caller.kind === 'anonymous'
    this.#context.guard.checkRate(caller, this.#request)
    const actual = caller.kind === 'anonymous' ? null : caller.id
    if (as === undefined || as === actual) return caller
    if (operation.madeWith === null && this.#context.node.behaviour.refusesUnknownAuthors)
      throw callerChanged()
    this.send({ type: 'caller', id, caller: actual })
    if (as === null) return caller
    if (actual === null) throw loginEnded()
    const author = await this.#userOf(operation.madeWith)
    const isAuthorUnknown = typeof operation.madeWith === 'string' && author === undefined
    if (isAuthorUnknown ? this.#context.node.behaviour.refusesUnknownAuthors : actual !== author)
      throw callerChanged()
    return caller
  }

  /** @throws an outage of the login's provider */
  async #userOf(token: unknown): Promise<string | undefined> {
    if (typeof token !== 'string') return undefined
    const { id, kind } = await this.#context.authenticator.authenticate(token, this.#request)
    return kind === 'anonymous' ? undefined : id
  }

  async #runCommand(
    operation: OpenOperation,
    { type, name, render, idempotencyKey: key }: JsonObject,
    input: JsonObject,
  ): Promise<unknown> {
    const { runner } = this.#context.node.apps
    const caller = this.#context.guard.withAddress(await this.#admit(operation), this.#request)
    const idempotencyKey = key === undefined ? undefined : readName('idempotencyKey', key)
    const elsewhere = await this.#context.otherReleases?.findCommand(readName('name', name))
    if (elsewhere !== undefined && render !== true) {
      if (type !== 'call') this.#redirectToOtherRelease(readName('name', name))
      return JSON.parse(await elsewhere({ body: input, caller, idempotencyKey }, operation.controller.signal))
    }
    const command = await runner.find(readName('name', name))
    if (isForUsers(command)) {
      this.hasAppTraffic ||= runner.added.includes(command)
      if (type === 'stream') this.#awaitStream(operation)
    }
    const progress = (done: number, all: number): void =>
      this.send({ type: 'progress', id: operation.id, done, all })
    const options = { caller, progress, idempotencyKey, signal: operation.controller.signal }
    const shown = (data: unknown): unknown => (render === true ? renderOutput(command, data) : data)
    if (type === 'call') return shown(await runner.call(command, input, options))
    operation.recheck = (now) =>
      runner.authorize(command, input, this.#context.guard.withAddress(now, this.#request))
    return await this.#sendStream(operation, caller, await runner.open(command, input, options), shown)
  }

  async #sendMessage(
    operation: OpenOperation,
    { type, order: given }: JsonObject,
    input: JsonObject,
  ): Promise<unknown> {
    const { gateway } = this.#context
    const { controller } = operation
    const accepting = this.#inOrder(receiverOf(input), async () => {
      const order = given === undefined ? undefined : (this.#refusedAsks ??= new RefusedAsks()).read(given)
      try {
        const caller = await this.#admit(operation)
        const isTell = type === 'tell'
        const message = await gateway.accept(
          isTell ? 'tell' : 'ask',
          input,
          caller,
          isTell ? controller.signal : undefined,
        )
        return { caller, message, order }
      } catch (error) {
        if (order !== undefined) this.#refusedAsks?.add(order, error)
        throw error
      }
    })
    const { caller, message: accepted, order } = await accepting
    const message = Object.assign(accepted, { codec: operation.codec, order })
    if (type === 'tell') return await gateway.tell(message)
    if (type === 'ask') return await askAccepted(message, controller)
    operation.recheck = (now) => gateway.authorize('ask', accepted, now)
    return await this.#sendStream(operation, caller, gateway.stream(message, controller.signal))
  }

  #inOrder<T>(receiver: string, accept: () => Promise<T>): Promise<T> {
    const accepting = this.#lastAccepted.get(receiver)?.then(accept) ?? accept()
    const forget = (): void => {
      if (this.#lastAccepted.get(receiver) === last) this.#lastAccepted.delete(receiver)
    }
    const last = accepting.then(forget, forget)
    this.#lastAccepted.set(receiver, last)
    return accepting
  }

  /** A topic cannot be paused, so a client that falls behind is dropped by `send`. */
  async #subscribe(operation: OpenOperation, topic: string, hasKeys: boolean): Promise<void> {
    const { id, controller, codec } = operation
    const { gateway } = this.#context
    const ended = once(controller.signal, 'abort')
    const caller = await this.#admit(operation)
    const listener = (message: unknown, key: string | undefined): void => {
      try {
        const value = encodeReply(message, codec)
        operation.guard?.pass(() =>
          this.send({ type: 'data', id, value, codec, key: hasKeys ? key : undefined }),
        )
      } catch (error) {
        // Skipping the message would hide its loss from the client.
        controller.abort(error)
      }
    }
    await using _ = await gateway.subscribe(topic, caller, listener, (subject) =>
      this.#follow(operation, caller, subject),
    )
    const unwatch = this.#watchAccess(operation, caller)
    this.send({ type: 'subscribed', id })
    await ended
    unwatch()
    controller.signal.throwIfAborted()
  }

  async #serveLive(operation: OpenOperation, type: LiveType, input: JsonObject): Promise<void> {
    const { id, controller } = operation
    const caller = await this.#admit(operation)
    const read = type === 'watch-read' ? readName('name', input['name']) : undefined
    if (read !== undefined && (await this.#context.otherReleases?.findCommand(read)) !== undefined)
      this.#redirectToOtherRelease(read)
    // A stream watches the token itself.
    const unwatch = type === 'events' ? undefined : this.#watchAccess(operation, caller)
    const channel: LiveChannel = {
      id,
      caller,
      controller,
      socket: this.#socket,
      otherReleases: this.#context.otherReleases,
      hasMoved: () => this.#phase === 'moved',
      isCompact: operation.acks,
      seated: (seat) => void this.#seats.set(id, seat),
      admitted: () => void (operation.isJoining = false),
      inOrder: (path, accept) => this.#inOrder(path, accept),
      endAll: (path, fault) => {
        const forWatches = this.#context.node.behaviour.reopensClosedWatches
          ? Fault.from({ ...fault.toJSON(), details: { ...fault.details, mayReopen: true } })
          : fault
        for (const other of this.#operations.values())
          if (other.subject === path && other.isJoining !== true)
            other.controller.abort(other.type === 'watch' ? forWatches : fault)
      },
      send: (frame) =>
        this.send(
          frame.type === 'stale' && (frame.error.textMark !== undefined || quotesBug(frame.error))
            ? { ...frame, error: this.#context.report(Fault.from(frame.error), caller).toJSON() }
            : frame,
        ),
      offer: (members, drained) => this.#offer(operation, `{"id":${id},${members}}`, drained),
      stream: (records) => this.#sendStream(operation, caller, records),
      redirect: () => this.#socket.close(1013, 'the node has no contact with its cluster'),
      recheck: (check) => void (operation.recheck = check),
      follow: (subject) => this.#follow(operation, caller, subject),
      confirmed: () => new Promise((resolve) => operation.guard?.pass(resolve)),
      markable: (catchUp) => {
        if (!operation.marks || type === 'presence') return
        operation.catchUp = catchUp
        this.send({ type: 'markable', id })
      },
      onUpdate(listener) {
        operation.update = listener
        if (operation.early !== undefined) update(operation, operation.early.value)
      },
    }
    await this.#context.live.serve(type, input, channel).finally(unwatch)
  }

  #follow(
    operation: OpenOperation,
    caller: Caller,
    { path, decidesAccess, mayOvertake, recheck }: Subject,
  ): void {
    operation.recheck = recheck
    operation.subject = path
    operation.guard = new DeliveryGuard(operation.controller, () => {
      const seat =
        mayOvertake && this.#seats.size > 0
          ? this.#seats.values().find((one) => one.path === path)
          : undefined
      return decidesAccess ? Promise.all([recheck(caller, 'delivery'), seat?.caughtUp()]) : seat?.caughtUp()
    })
  }

  #offer(operation: OpenOperation, text: string, drained: () => void): boolean {
    if (operation.credit < 1) {
      operation.resume = () => {
        operation.resume = undefined
        drained()
      }
      return false
    }
    if (this.#socket.bufferedAmount <= pauseBytes) {
      operation.credit--
      if (operation.guard === undefined) this.#write(text)
      else operation.guard.pass(() => this.#write(text))
      return true
    }
    if (this.#behind.size === 0) {
      this.#request.socket.once('drain', () => {
        const behind = [...this.#behind]
        this.#behind.clear()
        for (const resume of behind) resume()
      })
    }
    this.#behind.add(drained)
    return false
  }

  /** The previous user's token may still be valid, but their data must not reach the next user. */
  async #endForeign(operations: readonly OpenOperation[]): Promise<void> {
    const token = this.#token
    const earlier = operations.filter((one) => one.owner !== undefined && one.token !== token)
    if (earlier.length === 0) return
    const now = await Promise.try(() => this.#context.authenticator.authenticate(token, this.#request)).catch(
      () => undefined,
    )
    if (token !== this.#token) return
    for (const { owner, controller } of earlier) if (owner !== now?.id) controller.abort(loginEnded())
  }

  #watchAccess(operation: OpenOperation, caller: Caller): () => void {
    const { token, controller } = operation
    // A client that sends no `as` may serve several users on one socket.
    if (operation.as !== undefined && caller.kind !== 'anonymous') operation.owner = caller.id
    void this.#endForeign([operation])
    const revoked = (fault: Fault): void => controller.abort(fault)
    return this.#context.authenticator.watch({ token, request: this.#request }, caller, revoked, (now) =>
      operation.recheck?.(now),
    )
  }

  async #sendStream(
    operation: OpenOperation,
    caller: Caller,
    records: AsyncIterable<unknown>,
    shown: (record: unknown) => unknown = (record) => record,
  ): Promise<void> {
    const { id, controller } = operation
    const unwatch = this.#watchAccess(operation, caller)
    await pump(records, controller.signal, async (record) => {
      const flushed = Promise.withResolvers<void>()
      operation.credit--
      this.send({ type: 'data', id, value: shown(record), codec: operation.codec }, flushed.resolve)
      if (this.#socket.bufferedAmount > pauseBytes) await flushed.promise
      if (operation.credit < 1) await new Promise<void>((resolve) => (operation.resume = resolve))
    }).finally(unwatch)
  }
}

function update(operation: OpenOperation, value: unknown): void {
  try {
    if (operation.update === undefined) operation.early = { value }
    else operation.update(value)
  } catch (error) {
    operation.controller.abort(error)
  }
}

function loginEnded(): Fault {
  return new Fault('auth-required', 'Cannot run the request: the login that it was made for has ended', {
    hint: 'Log in again.',
  })
}

function callerChanged(): Fault {
  return new Fault(
    'caller-changed',
    'Cannot run the request: it was made for another user than the one who is logged in now',
    {
      hint: 'It had no effect. Repeat it if the current user wants it.',
    },
  )
}

function operationsFull(): Fault {
  return new Fault(
    'operations-full',
    `Cannot have more than ${socketOperationsMax} open requests on one socket`,
    {
      hint: 'Wait for earlier requests, or open another connection.',
    },
  )
}
