// Adapts a libp2p stream to a Node.js Duplex so that TLS can run over it.
import { Duplex } from 'node:stream'
import { thrownError } from './thrown-error.ts'
import type { MessageStream } from '@libp2p/interface'
import type { Clock } from '../../runtime/contracts/clock.ts'

/** High-water mark of the underlying send queue. */
export const duplexQueueBytesMax: number = 262_144
/** Limit on unread input. TLS reads immediately, so exceeding it means that the reader has stopped. */
export const duplexUnreadBytesMax: number = 4_194_304

/**
 * Uses only `idle` for backpressure: `drain` fires for all streams of a connection, even those with an exhausted
 * window, so the queue would grow without bound. Never pauses, because a paused stream can be reset.
 */
export function messageDuplex(stream: MessageStream, clock: Clock): Duplex {
  const lowest = lowestOf(stream)
  const isFree = (): boolean =>
    stream.writeBufferLength === 0 && lowest.writeBufferLength <= duplexQueueBytesMax
  let waiting: ((error?: Error) => void) | undefined
  const resume = (): void => {
    if (waiting === undefined || !isFree()) return
    const done = waiting
    waiting = undefined
    done()
  }
  const send = (bytes: Uint8Array, done: (error?: Error) => void): void => {
    try {
      stream.send(bytes)
    } catch (error) {
      done(thrownError(error))
      return
    }
    waiting = done
    resume()
  }
  const duplex = new Duplex({
    write: (chunk: Uint8Array, _encoding, done) => send(chunk, done),
    writev: (chunks, done) => send(joined(chunks.map(({ chunk }) => chunk as Uint8Array)), done),
    read: () => undefined,
    final: (done) => void closed(stream, done),
  })
  // Deferred, because data sent inside the event stays queued.
  const onIdle = (): void => clock.soon(resume)
  stream.addEventListener('idle', onIdle)
  lowest.addEventListener('idle', onIdle)
  stream.addEventListener('message', ({ data }) => {
    for (const bytes of data instanceof Uint8Array ? [data] : data) duplex.push(bytes)
    if (duplex.readableLength > duplexUnreadBytesMax) duplex.destroy(new Error('the read buffer overflowed'))
  })
  stream.addEventListener('remoteCloseWrite', () => duplex.push(null))
  stream.addEventListener('close', ({ error }) => {
    lowest.removeEventListener('idle', onIdle)
    duplex.destroy(error)
  })
  return duplex
}

/** A relayed connection is a stream over a stream, and the bytes queue in the lowest one. */
function lowestOf(stream: MessageStream): MessageStream {
  const { stream: below } = stream as { readonly stream?: MessageStream }
  return below === undefined ? stream : lowestOf(below)
}

async function closed(stream: MessageStream, done: (error?: Error) => void): Promise<void> {
  try {
    await stream.close()
  } catch (error) {
    done(thrownError(error))
    return
  }
  done()
}

function joined(parts: readonly Uint8Array[]): Uint8Array {
  const [only] = parts
  return parts.length === 1 && only !== undefined ? only : Buffer.concat(parts)
}
