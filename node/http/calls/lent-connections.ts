// The connections that the main thread has lent to one worker. It takes them back if a handler blocks that worker.
import { MessageChannel } from 'node:worker_threads'
import { Fault } from '../../../runtime/fault.ts'
import { threadLost } from '../../threads/endpoint.ts'
import { faultResponse } from './call-format.ts'
import { beatMs, receiveSocket, sendSocket, whileOpen } from './handover.ts'
import type { Socket } from 'node:net'
import type { MessagePort } from 'node:worker_threads'
import type { PoolWorker } from '../../threads/worker-pool.ts'
import type { HttpContext } from '../http-context.ts'
import type { CallConnection } from './call-connection.ts'
import type { CallResponse } from './call-format.ts'
import type { FromWorker, Handover, ListenerSetup } from './handover.ts'

/** Beats that a worker may miss before it counts as blocked. */
const missedBeatsMax = 3
/** How long a worker that was blocked gets no connections. */
const blockedPauseMs = 10_000

export interface LenderDeps extends Pick<HttpContext, 'listener' | 'report'> {
  readonly setup: Omit<ListenerSetup, 'counts' | 'beats' | 'door'>
  /** Serves a returned connection. */
  resume(socket: Socket): CallConnection
}

/** What the main thread keeps of a connection in order to admit its calls. */
export interface LentConnection {
  readonly remoteAddress: string | undefined
  readonly closed: AbortController
}

export class LentConnections {
  readonly byId: Map<number, LentConnection> = new Map()
  readonly #worker: PoolWorker
  readonly #deps: LenderDeps
  readonly #port: MessagePort
  readonly #beats = new Int32Array(new SharedArrayBuffer(4))
  readonly #door = new Int32Array(new SharedArrayBuffer(4))
  /** Completes the calls that the worker had in progress when it returned their connections. */
  readonly #pending = new Map<number, (response: CallResponse) => void>()
  #openFromMs = Infinity
  #timer: NodeJS.Timeout | undefined
  #lastBeat = 0
  #missedBeats = 0

  /** @param ended called when the worker has ended */
  constructor(worker: PoolWorker, deps: LenderDeps, ended: () => void) {
    const { port1, port2 } = new MessageChannel()
    const counts = deps.listener.counts.addWorker()
    this.#worker = worker
    this.#deps = deps
    this.#port = port1
    const setup: ListenerSetup = { ...deps.setup, counts: counts.cells, beats: this.#beats, door: this.#door }
    port1.postMessage(setup, [])
    port1.on('message', (message: FromWorker) => this.#take(message))
    port1.on('close', () => {
      const lost = faultResponse(threadLost(worker.id, 'receive a reply'))
      for (const respond of this.#pending.values()) respond(lost)
      for (const { closed } of this.byId.values()) closed.abort()
      clearInterval(this.#timer)
      deps.listener.counts.removeWorker(counts)
      ended()
    })
    worker.thread.serveConnections?.(port2)
  }

  get isOpen(): boolean {
    return this.#missedBeats < 2 && performance.now() >= this.#openFromMs
  }

  lend(id: number, socket: Socket): 'lent' | 'exiting' | 'untransferable' {
    const { remoteAddress } = socket
    const isSent = whileOpen(this.#door, () => sendSocket(this.#port, id, socket))
    if (isSent !== true) return isSent === undefined ? 'exiting' : 'untransferable'
    this.byId.set(id, { remoteAddress, closed: new AbortController() })
    this.#timer ??= setInterval(() => this.#check(), beatMs)
    return 'lent'
  }

  close(): void {
    this.#port.close()
  }

  #take(message: FromWorker): void {
    if (message.type === 'ready') this.#openFromMs = 0
    else if (message.type === 'fault') this.#deps.report(Fault.from(message.fault))
    else if (message.type === 'connection') this.#resume(message)
    else if (message.type === 'response') this.#pending.get(message.id)?.(message.response)
    else {
      this.byId.get(message.id)?.closed.abort()
      this.byId.delete(message.id)
    }
  }

  #resume(handover: Handover): void {
    const { id, pendingMs } = handover
    const connection = this.#deps.resume(receiveSocket(handover))
    if (pendingMs === undefined) return void this.byId.delete(id)
    const respond = (response: CallResponse): void => {
      clearTimeout(timer)
      this.#pending.delete(id)
      this.byId.delete(id)
      connection.respond(response)
    }
    const timer = setTimeout(() => respond(faultResponse(expired(this.#worker.slot))), Math.max(1, pendingMs))
    this.#pending.set(id, respond)
    connection.begin()
  }

  #check(): void {
    const beat = Atomics.load(this.#beats, 0)
    const isHolding = this.byId.size > this.#pending.size
    this.#missedBeats = isHolding && beat === this.#lastBeat ? this.#missedBeats + 1 : 0
    this.#lastBeat = beat
    if (!isHolding) {
      clearInterval(this.#timer)
      this.#timer = undefined
    } else if (this.#missedBeats > 0 && this.#missedBeats % missedBeatsMax === 0) {
      this.#openFromMs = performance.now() + blockedPauseMs
      void this.#worker.thread.reclaimConnections?.()
    }
  }
}

function expired(thread: number): Fault {
  return new Fault(
    'ask-expired',
    `Cannot get a reply in time: thread ${thread} is blocked, the outcome is unknown`,
    {
      hint: 'Look for a handler that does not yield; retry only if the message is idempotent.',
      outcome: 'unknown',
    },
  )
}
