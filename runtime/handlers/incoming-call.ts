// The receiver's side of a cancellable ask or a stream.
import { copyFault } from '../faults/copy-fault.ts'
import { Fault } from '../faults/fault.ts'
import { runHook } from '../cell/hook.ts'
import { cancelledFault } from '../protocol/call-message.ts'
import { Deadline } from '../time/timer-queue.ts'
import { addActivity, findActivity, removeActivity } from './activities.ts'
import { strictReply } from '../messaging/delivered-value.ts'
import { copyData } from '../base/copy-data.ts'
import type { Cell } from '../cell/cell.ts'
import type { CallMessage, StreamBatch } from '../protocol/call-message.ts'
import type { Envelope, Origin } from '../protocol/envelope.ts'
import type { Activity } from './work.ts'

/** How long a stream waits for its consumer to request more items before it is cancelled, in milliseconds. */
export const streamIdleMsMax = 60_000

export function findCall(cell: Cell, id: string | undefined): IncomingCall | undefined {
  const call = id === undefined ? undefined : findActivity(cell, `call:${id}`)
  return call instanceof IncomingCall ? call : undefined
}

/** Replaces the message's origin, so a stream ends exactly when an ask would be answered: after the handler's writes. */
export class IncomingCall implements Origin, Activity {
  readonly isAsk = true
  /** Passes a cancellation on to a deferred or forwarded reply. */
  onCancel: (() => void) | undefined = undefined
  reason: Fault | undefined = undefined
  readonly #cell: Cell
  readonly #message: CallMessage
  #controller: AbortController | undefined = undefined
  /** Set while the call is tracked. */
  #deadline: Deadline | undefined = undefined
  /** The unanswered ask: the first request or a later pull. */
  #request: Origin | undefined
  /** Buffered stream items; undefined until the handler produces a stream. */
  #items: unknown[] | undefined = undefined
  #wakeProducer: (() => void) | undefined = undefined

  constructor(cell: Cell, message: CallMessage, request: Origin) {
    this.#cell = cell
    this.#message = message
    this.#request = request
  }

  get key(): string {
    return `call:${this.#message.id}`
  }

  /** Lets a cancellation and the timeout reach the call. One that ends with a synchronous handler does not need that. */
  track(): void {
    if (this.#deadline !== undefined || this.#request === undefined) return
    this.#setRequest(this.#request)
    addActivity(this.#cell, this)
  }

  get signal(): AbortSignal {
    this.track()
    this.#controller ??= new AbortController()
    if (this.reason !== undefined) this.#controller.abort(this.reason)
    return this.#controller.signal
  }

  get wanted(): boolean {
    return this.#request?.wanted === true
  }

  get cause(): Envelope | undefined {
    return this.#request?.cause
  }

  extend(): Promise<void> | undefined {
    return this.#request?.extend?.()
  }

  settle(reply: unknown): void {
    this.release()?.settle(this.#items === undefined ? reply : ({ items: this.#items } satisfies StreamBatch))
  }

  refuse(fault: Fault): void {
    if (this.#items === undefined) this.release()?.refuse(fault)
    else
      this.release()?.settle({
        items: this.#items,
        fault: copyFault(fault),
      } satisfies StreamBatch)
    // The handler may still be running if it was abandoned.
    this.#abortSignal(fault)
  }

  /** Unregisters the call and returns its unanswered ask. */
  release(): Origin | undefined {
    const request = this.#request
    this.#request = undefined
    if (this.#deadline === undefined) return request
    this.#stopDeadline()
    removeActivity(this.#cell, this)
    return request
  }

  cancel(): void {
    this.onCancel?.()
    this.refuse(cancelledFault(this.#cell.path, this.#message.name))
  }

  /** The owner of the reply reports the fault; a forwarded call is unaffected. */
  abort(fault: Fault): void {
    this.#stopDeadline()
    this.#abortSignal(fault)
  }

  handOver(): undefined {
    this.#stopDeadline()
  }

  pull(request: Origin): void {
    this.#setRequest(request)
    this.#flush()
    this.#wakeProducer?.()
  }

  /** Sends the items to the consumer, pausing the source while the window is full. */
  async produce(source: AsyncIterable<unknown>): Promise<void> {
    const { window = 1 } = this.#message
    const items: unknown[] = []
    this.#items = items
    try {
      for await (const item of source) {
        const { gate } = this.#cell
        const copy = this.#copyOf(item)
        if (gate?.isClosed === true) await gate.opened()
        items.push(copy)
        this.#cell.noteProgress()
        this.#flush()
        if (items.length >= window) await this.#until(() => items.length < window)
        if (this.reason !== undefined) return
      }
    } finally {
      // The end needs a pending pull: once the handler returns, the actor may move or be passivated.
      await this.#until(() => this.#request !== undefined)
    }
  }

  /** An item waits in the buffer while its producer goes on, and may change it. */
  #copyOf(item: unknown): unknown {
    const { host, path, gate } = this.#cell
    if (host.isStrict) item = strictReply(host, `stream "${this.#message.name}" from "${path}"`, item)
    if (gate !== undefined) return gate.copy(item)
    return host.isStrict ? item : copyData(item)
  }

  async #until(isMet: () => boolean): Promise<void> {
    while (!isMet() && this.reason === undefined) {
      await new Promise<void>((resolve) => (this.#wakeProducer = resolve))
    }
  }

  #flush(): void {
    const request = this.#request
    if (request === undefined || this.#items === undefined || this.#items.length === 0) return
    this.#setRequest(undefined)
    request.settle({ items: this.#items.splice(0), producer: this.#cell.path } satisfies StreamBatch)
  }

  #setRequest(request: Origin | undefined): void {
    const { timers, clock } = this.#cell.host
    this.#request = request
    this.#stopDeadline()
    this.#deadline ??= new Deadline(() => this.#expire())
    timers.add(this.#deadline, request?.dueMs ?? clock.now() + streamIdleMsMax)
  }

  #stopDeadline(): void {
    if (this.#deadline !== undefined) this.#cell.host.timers.remove(this.#deadline)
  }

  #expire(): void {
    const isExtended = (this.#request?.dueMs ?? 0) > (this.#deadline?.dueMs ?? 0)
    if (isExtended) return this.#setRequest(this.#request)
    // The caller reports its own timeout.
    this.#request = undefined
    this.cancel()
  }

  #abortSignal(fault: Fault): void {
    this.reason ??= fault
    runHook(this.#cell.host, () => this.#controller?.abort(fault))
    this.#wakeProducer?.()
  }
}

export function streamInterrupted(cell: Cell): Fault {
  return new Fault(
    'stream-interrupted',
    `Cannot continue the stream from "${cell.path}": the actor restarted or moved, or nothing was read for ${streamIdleMsMax} ms`,
    { hint: 'Open the stream again, from the last item received.', outcome: 'unknown' },
  )
}
