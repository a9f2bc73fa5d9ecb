// Serves busy connections in a worker: gets each call admitted, asks the actor and responds.
import { once } from 'node:events'
import { receiveMessageOnPort } from 'node:worker_threads'
import { timeoutMsDefault } from '../../../runtime/messaging/ask.ts'
import { Encoder } from '../../../transports/codec/encoder.ts'
import { isMarked } from '../../../transports/routing/tell-marks.ts'
import { onInterrupt } from '../../platform/interrupts.ts'
import { currentOwner } from '../../platform/stray-errors.ts'
import { acceptedFrom, answerAsk, readMessage, withKey, withTrace } from '../client-message.ts'
import { statusOf, toFault } from '../fault-status.ts'
import { parseObject } from '../json.ts'
import { ThreadCounts } from '../request-counts.ts'
import { CallConnection } from './call-connection.ts'
import { faultResponse, okResponse } from './call-format.ts'
import { beatMs, closeDoor, misplacedCallsMax, pauseMsMax, receiveSocket, sendSocket } from './handover.ts'
import type { MessagePort } from 'node:worker_threads'
import type { MessageRequest } from '../../client/protocol.ts'
import type { Endpoint } from '../../threads/endpoint.ts'
import type { ConnectionOwner } from './call-connection.ts'
import type { Call, CallResponse } from './call-format.ts'
import type {
  Admission,
  AdmissionRequest,
  FromWorker,
  Handover,
  ListenerSetup,
  Permission,
} from './handover.ts'

export async function listenInWorker(port: MessagePort, endpoint: Endpoint): Promise<void> {
  const [setup] = (await once(port, 'message')) as [ListenerSetup]
  const listener = new WorkerListener(port, endpoint, setup)
  port.on('message', (handover: Handover) => listener.adopt(handover))
  port.on('close', () => listener.close())
  // Other code could be in the middle of reading one of the sockets.
  onInterrupt('returnConnections', () => {
    if (endpoint.runtime.host.current !== undefined || currentOwner() !== undefined) listener.returnAll()
  })
  process.once('exit', () => {
    closeDoor(setup.door)
    listener.returnAll()
  })
  port.postMessage({ type: 'ready' } satisfies FromWorker, [])
}

class WorkerListener implements ConnectionOwner {
  readonly counts: ThreadCounts
  readonly bodyBytesMax: number
  readonly #port: MessagePort
  readonly #endpoint: Endpoint
  readonly #setup: ListenerSetup
  /** Each standing admission, with the headers that it covers. */
  readonly #standing = new WeakMap<CallConnection, Permission & Pick<Call, 'headers'>>()
  /** Each with its last call. */
  readonly #connections = new Map<CallConnection, Call | undefined>()
  /** When the calls of returned connections time out. */
  readonly #returned = new Map<CallConnection, number>()
  /** The calls that were read in this turn of the event loop. They share frames to the main thread. */
  readonly #gathered: (readonly [CallConnection, Call])[] = []
  /** Refuses what could not cross threads, so that the outcome does not depend on the thread that has the connection. */
  readonly #encoder = new Encoder()
  #timer: NodeJS.Timeout | undefined

  constructor(port: MessagePort, endpoint: Endpoint, setup: ListenerSetup) {
    this.counts = new ThreadCounts(setup.counts)
    this.bodyBytesMax = setup.bodyBytesMax
    this.#port = port
    this.#endpoint = endpoint
    this.#setup = setup
  }

  adopt(handover: Handover): void {
    this.#connections.set(new CallConnection(handover.id, receiveSocket(handover), this), undefined)
    this.#timer ??= setInterval(() => this.#beat(), beatMs)
  }

  serve(connection: CallConnection, call: Call): void {
    this.#connections.set(connection, call)
    if (this.#gathered.push([connection, call]) > 1) return
    setImmediate(() => {
      for (const one of this.#gathered.splice(0)) void this.#serve(...one)
    })
  }

  other(connection: CallConnection): void {
    this.#return(connection)
  }

  idle(connection: CallConnection): void {
    if (connection.misplaced >= misplacedCallsMax) this.#return(connection)
  }

  closed(connection: CallConnection): void {
    this.#connections.delete(connection)
    this.#post({ type: 'closed', id: connection.id })
  }

  /** For a thread that is blocked or about to end. A response that is partly written has to stay. */
  returnAll(): void {
    for (let next; (next = receiveMessageOnPort(this.#port)) !== undefined;) {
      const handover = next.message as Handover
      sendSocket(this.#port, handover.id, receiveSocket(handover))
    }
    for (const [connection, call] of this.#connections) {
      if (connection.state === 'calling' && call !== undefined) {
        const dueMs = connection.sinceMs + timeoutOf(call)
        this.#returned.set(connection, dueMs)
        this.#return(connection, dueMs - performance.now())
      } else if (connection.state !== 'writing') this.#return(connection)
    }
  }

  close(): void {
    for (const { socket } of this.#connections.keys()) socket.destroy()
  }

  async #serve(connection: CallConnection, call: Call): Promise<void> {
    let response: CallResponse | undefined
    try {
      const standing = this.#standingFor(connection, call)
      const request = standing && readCall(call)
      const isCovered = standing !== undefined && request !== undefined && this.#canSend(request.path)
      const admission = isCovered ? standing : await this.#admit(connection, call)
      connection.misplaced = 'status' in admission ? connection.misplaced + 1 : 0
      if ('status' in admission) response = admission
      else if (!this.#hasExpired(connection))
        response = okResponse(await this.#ask(connection, call, admission.callerId, request))
    } catch (error) {
      const fault = toFault(error)
      if (statusOf(fault) === 500) this.#post({ type: 'fault', fault: fault.toJSON() })
      response = faultResponse(fault)
    }
    const isReturned = this.#returned.delete(connection)
    if (response === undefined) return
    if (isReturned) this.#post({ type: 'response', id: connection.id, response })
    else connection.respond(response)
  }

  #standingFor(connection: CallConnection, { action, headers }: Call): Permission | undefined {
    const standing = this.#standing.get(connection)
    if (standing === undefined || action !== 'ask' || Atomics.load(this.#setup.standing, 0) === 0)
      return undefined
    const { host, authorization } = standing.headers
    return headers['host'] === host && headers['authorization'] === authorization ? standing : undefined
  }

  /** This thread's view of `prepareDirectSend`. */
  #canSend(path: string): boolean {
    return !isMarked(this.#setup.tellMarks, path) && this.#endpoint.isInWorker(path)
  }

  async #admit(connection: CallConnection, { action, headers, body }: Call): Promise<Admission> {
    const request: AdmissionRequest = [connection.id, action, headers, body]
    const admission = (await this.#endpoint.call(0, 'admit', request)) as Admission
    if ('isStanding' in admission && admission.isStanding)
      this.#standing.set(connection, { ...admission, headers })
    return admission
  }

  #ask({ closed }: CallConnection, call: Call, callerId: string, request = readCall(call)): Promise<object> {
    const accepted = withTrace(acceptedFrom(callerId, request, this.#endpoint.runtime.host), call.headers)
    this.#encoder.admit(accepted.payload, { to: accepted, name: accepted.message })
    return answerAsk(Object.assign(accepted, { checkReply: this.#checkReply }), closed)
  }

  readonly #checkReply = (reply: unknown): void => void this.#encoder.admit(reply, 'send a reply')

  /** The main thread has told the client so. */
  #hasExpired(connection: CallConnection): boolean {
    const dueMs = this.#returned.get(connection)
    return dueMs !== undefined && dueMs <= performance.now()
  }

  #beat(): void {
    Atomics.add(this.#setup.beats, 0, 1)
    const silentSinceMs = performance.now() - pauseMsMax
    for (const connection of this.#connections.keys()) {
      const { state, sinceMs } = connection
      if ((state === 'idle' || state === 'reading') && sinceMs < silentSinceMs) this.#return(connection)
    }
    if (this.#connections.size > 0) return
    clearInterval(this.#timer)
    this.#timer = undefined
  }

  #return(connection: CallConnection, pendingMs?: number): void {
    this.#connections.delete(connection)
    if (sendSocket(this.#port, connection.id, connection.detach(), pendingMs)) return
    // Only a socket that has just been destroyed cannot travel back.
    connection.socket.destroy()
    this.closed(connection)
  }

  #post(message: FromWorker): void {
    this.#port.postMessage(message, [])
  }
}

function readCall({ body, headers }: Call): MessageRequest {
  return readMessage(withKey(parseObject(body), headers))
}

function timeoutOf({ body }: Call): number {
  try {
    return readMessage(parseObject(body)).timeout ?? timeoutMsDefault
  } catch {
    return timeoutMsDefault
  }
}
