// Disposes a resource that is a Node.js stream. Node's own disposer drops what is still buffered, and emits an error.
import { Readable, Writable, finished } from 'node:stream'
import type { Timers } from '../../contracts/clock.ts'
import type { Duplex } from 'node:stream'

/** The parts of `net.Socket` and `fs.WriteStream` that are used here. The kernel imports neither module. */
interface Sink extends Duplex {
  readonly bytesWritten?: number
  unref?(): void
  setTimeout?(ms: number): void
}

export interface Flush {
  readonly timers: Timers
  readonly dueMs: number
  /** Resolves if the actor is killed meanwhile. */
  readonly killed: Promise<void>
  lost(bytes: number, reason: string): void
  /** Logs a sentence whose subject is the resource. */
  warn(predicate: string): void
}

/** Runs a listener of a resource that is being closed. It must not throw. */
export type Guard = (emit: () => boolean) => boolean

/** How long a flushed socket stays open for a peer that does not close its side. */
export const lingerMs = 5_000

/** For a socket whose flush has no deadline, because its peer may never read. It is what the default `shutdownMs` leaves. */
const openEndedFlushMs = 4_500

/** Listeners of a socket that is being closed would take these for the peer's doing. */
const mutedEvents: ReadonlySet<string | symbol> = new Set(['data', 'readable', 'end', 'timeout', 'error'])

/** Whether this is a stream that has no disposer of its own. */
export function hasNodeDisposer(resource: unknown): resource is Readable | Writable {
  const disposer = (Object(resource) as Partial<AsyncDisposable>)[Symbol.asyncDispose]
  return [Readable, Writable].some(({ prototype }) => disposer === prototype[Symbol.asyncDispose])
}

/**
 * @param flush undefined in a kill
 * @param guard runs the stream's listeners from now on
 */
export async function disposeStream(
  stream: Readable | Writable,
  flush: Flush | undefined,
  guard: Guard,
): Promise<void> {
  if (stream === process.stdout || stream === process.stderr) return
  const kind = kindOf(stream)
  const emit = stream.emit.bind(stream) as (name: string | symbol, ...args: unknown[]) => boolean
  if (kind === 'other') {
    stream.emit = (name: string | symbol, ...args: unknown[]): boolean => guard(() => emit(name, ...args))
    // Ending an upload or a `COPY` would commit partial work, so it gets the `AbortError`.
    return await stream[Symbol.asyncDispose]()
  }
  const sink = stream as Sink
  const hasDestroyed = sink.destroyed
  sink.emit = (name: string | symbol, ...args: unknown[]): boolean => {
    if (name === 'timeout' && sink.writableFinished) sink.destroy()
    return !hasDestroyed && mutedEvents.has(name) ? true : guard(() => emit(name, ...args))
  }
  if (hasDestroyed || flush === undefined || (kind === 'socket' && !sink.bytesWritten)) sink.destroy()
  else if (kind === 'file') await endFile(sink, flush)
  else await endSocket(sink, flush)
}

/** Whether this is a file's write stream that has yet to open. Until then it accepts writes that it may lose. */
export function isOpeningFile(resource: unknown): resource is Writable {
  return (
    hasNodeDisposer(resource) &&
    kindOf(resource) === 'file' &&
    !resource.destroyed &&
    Reflect.get(resource, 'pending') === true
  )
}

function kindOf(stream: Readable | Writable): 'socket' | 'file' | 'other' {
  if (!(stream instanceof Writable && 'bytesWritten' in stream && 'pending' in stream)) return 'other'
  if ('connecting' in stream) return 'socket'
  return 'fd' in stream ? 'file' : 'other'
}

async function endFile(file: Sink, flush: Flush): Promise<void> {
  await end(file, flush)
  file.destroy()
}

/**
 * A socket that is closed while its peer still sends is reset, which discards what the kernel has yet to deliver. So
 * it goes on reading after the flush, without holding up the actor or the process.
 */
async function endSocket(socket: Sink, flush: Flush): Promise<void> {
  socket.unpipe().removeAllListeners('readable').resume()
  const { timers } = flush
  const isFlushed = await end(socket, { ...flush, dueMs: socketDueMs(flush) })
  if (!isFlushed || socket.readableEnded || socket.destroyed) return void socket.destroy()
  const alarm = timers.alarm(timers.now() + lingerMs, () => void socket.destroy())
  socket.once('close', () => alarm.cancel()).unref?.()
  // The alarm ends with the runtime.
  socket.setTimeout?.(lingerMs)
}

export function socketDueMs({ dueMs, timers }: Flush): number {
  return dueMs === Infinity ? timers.now() + openEndedFlushMs : dueMs
}

/** Resolves with whether everything has been handed to the operating system. */
function end(sink: Sink, { timers, dueMs, killed, lost }: Flush): Promise<boolean> {
  if (sink.writableFinished) return Promise.resolve(true)
  return new Promise((resolve) => {
    const bytes = sink.writableLength
    let isSettled = false
    const settle = (failure: string | undefined, unsent = sink.writableLength): void => {
      if (isSettled) return
      isSettled = true
      alarm.cancel()
      if (failure !== undefined && unsent > 0) lost(unsent, failure)
      resolve(failure === undefined)
    }
    const alarm = timers.alarm(dueMs, () => settle('the time to stop or move is over'))
    void killed.then(() => settle('the actor was killed'))
    finished(sink, { readable: false }, (error) => settle((sink.errored ?? error)?.message, bytes))
    if (!sink.writableEnded) sink.end()
  })
}
