// What the main thread and a worker tell each other about connections, and how a socket travels between them.
import type { Socket } from 'node:net'
import type { MessagePort } from 'node:worker_threads'
import type { FaultRecord } from '../../../runtime/fault.ts'
import type { Call, CallResponse } from './call-format.ts'

/** A connection moves after this many consecutive calls that another thread would have served with less work. */
export const misplacedCallsMax = 16
/** A worker returns a connection that is silent for this long, and such a pause restarts the count above. */
export const pauseMsMax = 1_000
/** How often a worker that holds connections shows that it is not blocked. */
export const beatMs = 100

/** The first message to a worker. */
export interface ListenerSetup {
  readonly counts: Float64Array
  readonly beats: Int32Array
  /** For `whileOpen` and `closeDoor`. */
  readonly door: Int32Array
  readonly bodyBytesMax: number
  /** Holds 1 while standing admissions apply. */
  readonly standing: Int32Array
  /** Of the main thread's `TellMarks`. */
  readonly tellMarks: Int32Array
}

export interface Handover {
  readonly type: 'connection'
  readonly id: number
  readonly socket: Socket
  readonly unread: Uint8Array | null
  /** A call is in progress in the worker, and times out after this long. Its response follows. */
  readonly pendingMs?: number | undefined
}

export type FromWorker =
  | Handover
  | { readonly type: 'ready' }
  | { readonly type: 'closed'; readonly id: number }
  | { readonly type: 'response'; readonly id: number; readonly response: CallResponse }
  /** A fault that the main thread logs. */
  | { readonly type: 'fault'; readonly fault: FaultRecord }

/** The input of the call `admit`: the connection's id and the call. */
export type AdmissionRequest = readonly [
  id: number,
  action: Call['action'],
  headers: Call['headers'],
  body: string,
]
/** Lets the worker ask the actor. */
export interface Permission {
  readonly callerId: string
  /** It also covers the connection's later asks that have the same host and token. */
  readonly isStanding: boolean
}
export type Admission = Permission | CallResponse

/**
 * Sends a paused socket that has nothing left to write. Node.js transfers only sockets that have not been used, because
 * it would lose what they have buffered. Here that travels along, so the socket's byte counts are hidden from it.
 * @returns false, and leaves the socket as it was, if this version of Node.js cannot transfer it
 */
export function sendSocket(port: MessagePort, id: number, socket: Socket, pendingMs?: number): boolean {
  const unread = socket.readableLength === 0 ? null : (socket.read(socket.readableLength) as Buffer)
  const hidden = { value: 0, configurable: true }
  Object.defineProperties(socket, { bytesRead: hidden, bytesWritten: hidden })
  try {
    const handover: Handover = {
      type: 'connection',
      id,
      socket,
      unread: unread && Uint8Array.from(unread),
      pendingMs,
    }
    port.postMessage(handover, [socket])
    return true
  } catch {
    for (const name of ['bytesRead', 'bytesWritten']) Reflect.deleteProperty(socket, name)
    if (unread !== null) socket.unshift(unread)
    return false
  }
}

export function receiveSocket({ socket, unread }: Handover): Socket {
  if (unread !== null) socket.unshift(unread)
  return socket
}

const doorStates = { open: 0, inUse: 1, closed: 2 } as const

/** Runs `send` unless the worker is exiting. A socket that reaches its port afterwards would close with it. */
export function whileOpen<T>(door: Int32Array, send: () => T): T | undefined {
  if (Atomics.compareExchange(door, 0, doorStates.open, doorStates.inUse) !== doorStates.open)
    return undefined
  try {
    return send()
  } finally {
    Atomics.store(door, 0, doorStates.open)
  }
}

/** Afterwards, the worker's port gets no more sockets. */
export function closeDoor(door: Int32Array): void {
  while (Atomics.compareExchange(door, 0, doorStates.open, doorStates.closed) === doorStates.inUse)
    Atomics.wait(door, 0, doorStates.inUse, 1)
}
