// The caller's side of cancellable asks and streams.
import { toHex } from '../base/bytes/text-encodings.ts'
import { Fault } from '../faults/fault.ts'
import {
  callName,
  cancelledFault,
  cancelName,
  isWindow,
  pullName,
  streamWindowMax,
} from '../protocol/call-message.ts'
import type { Operation } from '../cell/diagnostics/operations.ts'
import type { CancelSignal } from '../contracts/cancel-signal.ts'
import type { Random } from '../contracts/random.ts'
import type { Ask } from './ask.ts'
import type { CallMessage, StreamBatch } from '../protocol/call-message.ts'

/** The part of a ref that sends messages without adding metadata. */
export interface CallTarget {
  readonly path: string
  startAsk(name: string, payload: unknown, timeoutMs: number): Ask
  tellFrom(sender: undefined, name: string, payload: unknown): void
}

export interface CallOptions {
  readonly timeoutMs: number
  readonly signal: CancelSignal | undefined
}

/** An id that need only be unique among one actor's pending work. */
export function randomId(random: Random): string {
  return random.integer(Number.MAX_SAFE_INTEGER).toString(36)
}

/** An id that is too long to be found from the ids that are derived from it. A seeded source has no secrets. */
export function secretId(random: Random): string {
  const bytes = random.secretBytes?.(16)
  return bytes === undefined ? randomId(random) : toHex(bytes)
}

/** Asks, and cancels the handler if the signal aborts. @throws {Fault} `ask-cancelled` and those of `ask` */
export async function askCancellably(
  target: CallTarget,
  message: CallMessage,
  { signal, timeoutMs }: CallOptions,
  convertReply: Ask['convertReply'],
): Promise<unknown> {
  if (signal?.aborted === true) throw cancelledFault(target.path, message.name)
  const cancel = (): void => {
    ask.refuse(cancelledFault(target.path, message.name))
    target.tellFrom(undefined, cancelName, message.id)
  }
  const ask = target.startAsk(callName, message, timeoutMs)
  ask.convertReply = convertReply
  signal?.addEventListener('abort', cancel, { once: true })
  try {
    return await ask.promise
  } finally {
    signal?.removeEventListener('abort', cancel)
  }
}

/** Pulls one batch at a time, and cancels the producer if the consumer stops early. */
export async function* readStream(
  target: CallTarget,
  message: CallMessage,
  { signal, timeoutMs, operation }: CallOptions & { readonly operation: Operation },
  targetAt: (path: string) => CallTarget,
): AsyncGenerator<unknown, void> {
  const throwIfAborted = (): void => {
    if (signal?.aborted === true) throw cancelledFault(target.path, message.name)
  }
  checkWindow(message)
  throwIfAborted()
  let producer: CallTarget | undefined = target
  let ask = target.startAsk(callName, message, timeoutMs)
  const cancel = (): void => {
    if (ask.wanted) ask.refuse(cancelledFault(target.path, message.name))
    producer?.tellFrom(undefined, cancelName, message.id)
    producer = undefined
  }
  signal?.addEventListener('abort', cancel, { once: true })
  try {
    for (;;) {
      const batch = (await ask.promise) as StreamBatch
      // The producer differs from the target if the request was forwarded.
      if (batch.producer === undefined) producer = undefined
      else if (batch.producer !== producer?.path) producer = targetAt(batch.producer)
      for (const item of batch.items) {
        throwIfAborted()
        yield item
      }
      throwIfAborted()
      if (batch.fault !== undefined) throw batch.fault
      if (producer === undefined) return
      ask = producer.startAsk(pullName, message.id, timeoutMs)
      ask.name = message.name
    }
  } catch (error) {
    if (Fault.is(error)) operation.end(error)
    throw error
  } finally {
    operation.end()
    signal?.removeEventListener('abort', cancel)
    cancel()
  }
}

function checkWindow({ name, window }: CallMessage): void {
  if (isWindow(window)) return
  throw new Fault('window-invalid', `Cannot stream "${name}": the window is ${String(window)}`, {
    hint: `Use a whole number from 1 to ${streamWindowMax}.`,
  })
}
