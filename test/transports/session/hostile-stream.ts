// Lets a test act as the remote end of a session, byte by byte.
import { encodeHello } from '../../../transports/session/hello.ts'
import { acknowledge, kinds, padded, preamble, controlPacket } from '../../../transports/session/packet.ts'
import { headerOf, writeHeader } from '../../../transports/session/frame-header.ts'
import { recordWords } from '../../../runtime/contracts/wire.ts'
import { sessionRoomDefault } from '../../../transports/session/session-options.ts'
import type { PeerStream, StreamListener } from '../../../runtime/contracts/transport.ts'
import type { Frame } from '../../../runtime/contracts/wire.ts'
import type { Hello } from '../../../transports/session/hello.ts'
import type { Acknowledgement } from '../../../transports/session/packet.ts'

/** A stream whose input the test supplies. */
export class HostileStream implements PeerStream {
  readonly peer: string = 'a'
  readonly purpose = 'main' as const
  readonly isDialled: boolean
  readonly way = 'direct' as const
  readonly address = 'memory/a'
  readonly queuedBytes = 0
  readonly written: Uint8Array[] = []
  /** The abort reason; null after a graceful close. */
  ended: Error | null | undefined = undefined
  #listener: StreamListener | undefined = undefined

  constructor(isDialled = false) {
    this.isDialled = isDialled
  }

  get bytes(): Uint8Array {
    return Buffer.concat(this.written)
  }

  /** Feeds bytes to the session. */
  bring(...parts: readonly Uint8Array[]): void {
    for (const bytes of parts) if (this.ended === undefined) this.#listener?.data(bytes)
  }

  lose(): void {
    this.ended ??= null
    this.#listener?.closed(new Error('the connection was lost'))
  }

  write(bytes: Uint8Array): void {
    this.written.push(bytes.slice())
  }

  listen(listener: StreamListener): void {
    this.#listener = listener
  }

  close(): void {
    this.ended ??= null
  }

  abort(why: Error): void {
    this.ended ??= why
  }
}

export function helloWith(changes: Partial<Hello> = {}): Uint8Array {
  const hello = {
    session: 'a-b',
    end: '0123456789abcdef',
    otherEnd: undefined,
    generation: 1,
    room: sessionRoomDefault,
  }
  return encodeHello({ ...hello, greeting: new Uint8Array(0), ...changes })
}

const none = { received: 0, records: 0, bytes: 0 }

export function ack(changes: Partial<Acknowledgement> = {}): Uint8Array {
  return acknowledge({ signals: none, messages: none, ...changes })
}

/** The bytes that precede the first segment. */
export function opening(): Uint8Array {
  return Buffer.concat([preamble(), helloWith(), ack()])
}

/** Head, words and body of a frame. */
export function contentOf(frame: Frame): Uint8Array {
  const head = new Int32Array(5)
  writeHeader(headerOf(frame), head, 0)
  const words = frame.words.slice(0, frame.count * recordWords)
  return Buffer.concat([new Uint8Array(head.buffer), new Uint8Array(words.buffer), frame.body])
}

/** @param flags 1 for messages, 2 for the first of a frame, 4 for the last */
export function segment(number: number, content: Uint8Array, flags = 7): Uint8Array {
  const bytes = Buffer.alloc(12 + padded(content.byteLength))
  bytes.writeUInt8(kinds.segment, 0)
  bytes.writeUInt8(flags, 1)
  bytes.writeUInt16LE(12, 2)
  bytes.writeUInt32LE(content.byteLength, 4)
  bytes.writeUInt32LE(number >>> 0, 8)
  bytes.set(content, 12)
  return bytes
}

export function end(): Uint8Array {
  return controlPacket(kinds.end)
}
