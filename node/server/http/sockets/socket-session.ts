// Serves one client of the WebSocket API: reads its frames, and runs an operation for each request that it opens.
import { Fault } from '../../../../runtime/faults/fault.ts'
import { cancelledFault } from '../../../../runtime/time/timeout.ts'
import { requestInvalid, serviceUnavailable } from '../fault-status.ts'
import { checkNumbers, parseObject } from '../json.ts'
import { Reservation, ValueCounter, smallRequestBytes } from '../limits/request-memory.ts'
import { MessageIntake } from './message-intake.ts'
import { operationFor } from './operations/operation-for.ts'
import { SocketLogin } from './socket-login.ts'
import { SocketOutput } from './socket-output.ts'
import { memoryRefusal } from '../../../platform/memory/memory-budget.ts'
import type { IncomingMessage } from 'node:http'
import type { WebSocket } from 'ws'
import type { ServerFrame } from '../../../client/protocol.ts'
import type { MovableSession } from '../../../cluster/shutdown/client-moves.ts'
import type { Caller } from '../../../commands/framework/access.ts'
import type { HttpContext } from '../http-context.ts'
import type { JsonObject } from '../json.ts'
import type { Seat } from '../rooms/seat.ts'
import type { Operation, Session } from './operations/operation.ts'

/** Requests, streams and subscriptions that one WebSocket may have open. */
export const socketOperationsMax = 1_024

/** A client with more open operations, or with unread output, is the first to be refused when memory runs out. */
const quietOperationsMost = 64

interface FrameSize {
  readonly bytes: number
  readonly values: number
}

const tracedTypes: ReadonlySet<unknown> = new Set(['call', 'ask', 'tell', 'query', 'stream', 'ask-stream'])

export class SocketSession implements MovableSession, Session {
  hasAppTraffic = false
  readonly context: HttpContext
  readonly output: SocketOutput
  readonly login: SocketLogin
  readonly intake: MessageIntake = new MessageIntake()
  readonly operations: Map<number, Operation> = new Map()
  readonly seats: Map<number, Seat> = new Map()
  /** `leaving`: the client is asked to move · `moved`: it only finishes its requests here. */
  #phase: 'serving' | 'leaving' | 'moved' | 'disconnected' = 'serving'

  constructor(socket: WebSocket, request: IncomingMessage, context: HttpContext, onSlow: () => void) {
    this.context = context
    this.output = new SocketOutput(socket, request, onSlow)
    this.login = new SocketLogin(request, context, this.output)
  }

  get hasMoved(): boolean {
    return this.#phase === 'moved'
  }

  listen(): void {
    this.output.socket.on('message', (data: Buffer) => {
      if (this.#phase === 'disconnected') return
      try {
        // The values of a small request are estimated.
        const values = data.length > smallRequestBytes ? new ValueCounter() : undefined
        values?.add(data)
        const text = data.toString()
        if (text.startsWith('[')) return this.#receiveSend(text, data.length)
        this.#receive(parseObject(text), { bytes: data.length, values: values?.count ?? 0 })
      } catch (error) {
        if (Fault.is(error) && error.code === 'request-too-large')
          this.output.socket.close(1009, `${error.code}: ${error.message}`)
        else this.output.socket.close(1008, 'request-invalid: expected a JSON object with a new integer id')
      }
    })
    this.output.socket.on('close', (code) => {
      // The client has been closed, or its page has been left.
      const hasLeft =
        (code === 1000 || code === 1001) &&
        this.#phase === 'serving' &&
        !this.context.listener.stopping.aborted
      if (hasLeft) for (const seat of this.seats.values()) seat.leave('left')
      for (const { controller } of this.operations.values()) controller.abort(cancelledFault())
    })
  }

  get isMoving(): boolean {
    return this.#phase === 'moved' && this.operations.values().some(({ subject }) => subject !== undefined)
  }

  get isIdle(): boolean {
    return !this.isMoving && this.operations.values().every(({ awaited }) => awaited === undefined)
  }

  /** Answers a client that has asked for parts. */
  greet({ id, kind }: Caller): void {
    this.output.sendsParts = true
    this.send({ type: 'heartbeat', greeting: { caller: kind === 'anonymous' ? undefined : id } })
  }

  beat(): void {
    this.send({
      type: 'heartbeat',
      nodes: this.context.nodeUrls?.(),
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
    this.send({ type: 'heartbeat', started: [...this.operations.keys()] })
    this.output.socket.close(1013, reason)
  }

  isAnonymous(): Promise<boolean> {
    return this.login.isAnonymous()
  }

  send(frame: ServerFrame): void {
    this.output.send(frame)
  }

  refuseIfStopping(): void {
    const { listener, clients } = this.context
    if (listener.stopping.aborted && this.#phase !== 'moved' && clients?.servesStragglers !== true)
      listener.stopping.throwIfAborted()
  }

  redirectToOtherRelease(name: string): never {
    this.setLeaving(true)
    throw serviceUnavailable(`running a release without "${name}"`)
  }

  #receiveSend(text: string, bytes: number): void {
    const [id, name, payload] = JSON.parse(text) as unknown[]
    if (typeof id !== 'number' || typeof name !== 'string')
      throw requestInvalid('expected [id, message, payload]')
    checkNumbers(text)
    this.seats.get(id)?.receive(name, payload, bytes)
  }

  #receive(frame: JsonObject, size: FrameSize): void {
    const { type, id, token, count } = frame
    if (type === 'moved') return this.#moved()
    if (type === 'ping' && this.output.sendsParts) return this.beat()
    if (type === 'auth') {
      return this.login.replaceToken(typeof token === 'string' ? token : undefined, [
        ...this.operations.values(),
      ])
    }
    if (typeof id !== 'number' || !Number.isSafeInteger(id)) throw requestInvalid('"id" must be an integer')
    const open = this.operations.get(id)
    if (type === 'cancel') {
      if (this.#phase !== 'moved') this.seats.get(id)?.leave('left')
      open?.controller.abort(cancelledFault())
    } else if (type === 'update') {
      open?.update?.(frame['value'])
    } else if (type === 'mark') {
      void open?.mark?.()
    } else if (type === 'ack') {
      if (typeof count === 'number' && count >= 1) open?.ack?.(count)
    } else if (open === undefined) void this.#serve(id, frame, size)
    else throw requestInvalid('"id" is in use')
  }

  #moved(): void {
    if (this.#phase === 'moved') return
    this.#phase = 'moved'
    for (const seat of this.seats.values()) void seat.flush()
  }

  #reserve(memory: Reservation, { bytes, values }: FrameSize): boolean {
    if (bytes > smallRequestBytes) return memory.resize(bytes, values, this.login.seemsAnonymous)
    const isQuiet = this.operations.size <= quietOperationsMost && this.output.socket.bufferedAmount === 0
    return memory.reserveSmall(bytes, isQuiet)
  }

  async #serve(id: number, frame: JsonObject, size: FrameSize): Promise<void> {
    const { context } = this
    const { type } = frame
    const operation = operationFor(id, frame, this)
    if (type !== 'call' && type !== 'stream') this.hasAppTraffic = true
    this.operations.set(id, operation)
    const memory = new Reservation()
    const trace = tracedTypes.has(type) ? context.traces?.ofFrame(type as string) : undefined
    let [hasRun, isOpen] = [false, false]
    try {
      operation.begin?.()
      if (this.operations.size > socketOperationsMax) throw operationsFull()
      if (!this.#reserve(memory, size)) throw memoryRefusal()
      const turn = context.listener.queue?.admit(
        type === 'call',
        this,
        type === 'call' || type === 'ask' || type === 'tell',
      )
      if (turn !== undefined) await turn
      // A tell must not be lost because its client has closed the socket right after sending it.
      if (turn !== undefined && operation.awaited !== 'request') operation.controller.throwIfAborted()
      hasRun = true
      const value = await (trace?.run(() => operation.run()) ?? operation.run())
      if (operation.staysOpen) {
        operation.controller.throwIfAborted()
        isOpen = true
        operation.controller.addEventListener('abort', this.#endSoon.bind(this, operation, memory))
      } else this.send({ type: 'result', id, value, codec: operation.codec })
    } catch (error) {
      if (!hasRun) operation.refused?.(error)
      const { signal } = operation.controller
      const fault = context.report(signal.aborted ? signal.reason : error, operation.caller, trace)
      this.send({ type: 'error', id, error: fault.toJSON() })
    } finally {
      trace?.end()
      if (!isOpen) this.#end(operation, memory)
    }
  }

  /** Whoever aborts an operation may be in the middle of using one of its parts. */
  #endSoon(operation: Operation, memory: Reservation): void {
    void Promise.resolve().then(() => {
      const fault = this.context.report(operation.controller.signal.reason, operation.caller)
      this.#end(operation, memory)
      this.send({ type: 'error', id: operation.id, error: fault.toJSON() })
    })
  }

  #end(operation: Operation, memory: Reservation): void {
    memory.release()
    this.operations.delete(operation.id)
    operation.end?.()
  }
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
