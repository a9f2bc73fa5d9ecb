// Runs the session protocol on one stream: dispatches packets and enforces the hello and read timeouts.
import { Fault } from '../../runtime/faults/fault.ts'
import { decodeHello } from './hello.ts'
import { acknowledgementOf, codeOf, kinds, preamble, refuse } from './packet.ts'
import { PacketReader } from './packet-reader.ts'
import { streamBroken } from './stream-broken.ts'
import type { Alarm, Clock } from '../../runtime/contracts/clock.ts'
import type { PeerStream } from '../../runtime/contracts/transport.ts'
import type { Hello } from './hello.ts'
import type { Acknowledgement, Malformed } from './packet.ts'
import type { PacketListener } from './packet-reader.ts'

/** Timeout for the hello. */
export const helloMsMax = 5_000
/** Read timeout while a packet is incomplete or an acknowledgement is due. */
export const silenceMsMax = 10_000

/** Receives a stream's packets and events. */
export interface StreamOwner {
  hello(stream: SessionStream, hello: Hello): void
  acknowledged(state: Acknowledgement): Malformed | undefined
  segment(flags: number, number: number, length: number): Malformed | undefined
  piece(bytes: Uint8Array): Malformed | undefined
  /** The peer has finished writing. */
  end(): void
  /** The peer is blocked on credit and requests an acknowledgement. */
  prompt(): void
  refused(stream: SessionStream, code: string, isFinal: boolean): void
  /** A chunk has been processed. */
  read(): void
  drained(): void
  /** Called once, unless this side has ended it. */
  lost(stream: SessionStream, why: Fault | undefined, reason: Malformed | undefined): void
  /** Whether an acknowledgement is outstanding. */
  isWaiting(): boolean
}

export class SessionStream implements PacketListener {
  readonly stream: PeerStream
  hello: Hello | undefined = undefined
  readonly #clock: Clock
  readonly #reader: PacketReader
  #owner: StreamOwner
  #isOver = false
  #hasBegun = false
  #alarm: Alarm | undefined = undefined
  /** Chunks received. The read timeout fires if this has not changed since it was armed. */
  #chunksRead = 0

  /** @param owner the initial owner; see `setOwner` */
  constructor(stream: PeerStream, clock: Clock, owner: StreamOwner) {
    this.stream = stream
    this.#clock = clock
    this.#owner = owner
    this.#reader = new PacketReader(this)
    this.#alarm = clock.alarm(clock.now() + helloMsMax, () => this.#onHelloTimeout())
    stream.listen({
      data: (bytes) => this.#take(bytes),
      drained: () => {
        if (!this.#isOver) this.#owner.drained()
      },
      closed: (fault) => {
        if (this.#isOver) return this.#alarm?.cancel()
        this.#stop()
        const why =
          fault === undefined || Fault.is(fault) ? fault : streamBroken(stream, fault.message, fault)
        this.#owner.lost(this, why, undefined)
      },
    })
  }

  /** Chunks received. */
  get reads(): number {
    return this.#chunksRead
  }

  setOwner(owner: StreamOwner): void {
    this.#owner = owner
  }

  write(bytes: Uint8Array): void {
    if (this.#isOver) return
    if (!this.#hasBegun) this.stream.write(preamble())
    this.#hasBegun = true
    this.stream.write(bytes)
  }

  /** Aborts the stream if an acknowledgement or the rest of a packet does not arrive in time. */
  armReadTimeout(): void {
    if (this.#alarm !== undefined || this.#isOver) return
    const chunksRead = this.#chunksRead
    this.#alarm = this.#clock.alarm(this.#clock.now() + silenceMsMax, () => {
      this.#alarm = undefined
      if (!this.#owner.isWaiting() && !this.#reader.hasPartialPacket) return
      if (this.#chunksRead === chunksRead) this.malformed('silence')
      else this.armReadTimeout()
    })
  }

  /** Sends a rejection and closes the stream. */
  refuse(code: string, isFinal: boolean): void {
    this.write(refuse(code, isFinal))
    this.close()
  }

  /** Closes gracefully, after sending buffered data. */
  close(): void {
    if (this.#isOver) return
    this.#stop()
    this.stream.close()
  }

  /** Closes immediately. Unsent data is retransmitted on the next stream. */
  abort(why: Error): void {
    if (this.#isOver) return
    this.#stop()
    this.stream.abort(why)
  }

  /**
   * Stops reading and lets the peer close the stream. A peer that dialled a replacement keeps using this one until
   * its hello is answered, then retransmits.
   * @returns a function that aborts the stream now
   */
  retire(): () => void {
    const { stream } = this
    this.#stop()
    const end = (): void => {
      this.#alarm?.cancel()
      stream.abort(replacedError())
    }
    this.#alarm = this.#clock.alarm(this.#clock.now() + helloMsMax, end)
    return end
  }

  control(kind: number, flags: number, payload: Uint8Array): Malformed | undefined {
    if (kind === kinds.hello) return this.#onHello(payload)
    if (kind === kinds.refuse) return this.#onRefuse(flags, payload)
    if (this.hello === undefined) return 'order'
    switch (kind) {
      case kinds.acknowledge: {
        const state = acknowledgementOf(payload)
        return state === undefined ? 'length' : this.#owner.acknowledged(state)
      }
      case kinds.end:
        this.#owner.end()
        return undefined
      case kinds.prompt:
        this.#owner.prompt()
        return undefined
      default:
        return 'kind'
    }
  }

  segment(flags: number, number: number, length: number): Malformed | undefined {
    if (this.hello === undefined) return 'order'
    return flags > 7 ? 'flags' : this.#owner.segment(flags, number, length)
  }

  piece(bytes: Uint8Array): Malformed | undefined {
    return this.#owner.piece(bytes)
  }

  malformed(reason: Malformed): void {
    if (this.#isOver) return
    this.#stop()
    const why = malformedFault(reason, this.stream)
    this.stream.abort(why)
    this.#owner.lost(this, why, reason)
  }

  #take(bytes: Uint8Array): void {
    if (this.#isOver) return
    this.#chunksRead++
    this.#reader.take(bytes)
    if (this.#isOver) return
    if (this.#reader.hasPartialPacket) this.armReadTimeout()
    this.#owner.read()
  }

  #onHello(payload: Uint8Array): Malformed | undefined {
    const hello = decodeHello(payload)
    if (hello === undefined || this.hello !== undefined) return 'hello'
    this.hello = hello
    this.#alarm?.cancel()
    this.#alarm = undefined
    this.#owner.hello(this, hello)
    return undefined
  }

  #onRefuse(flags: number, payload: Uint8Array): Malformed | undefined {
    const code = codeOf(payload)
    if (code === undefined) return 'frame'
    this.close()
    this.#owner.refused(this, code, (flags & 1) !== 0)
    return undefined
  }

  #onHelloTimeout(): void {
    this.#alarm = undefined
    this.malformed('hello-late')
  }

  #stop(): void {
    this.#isOver = true
    this.#reader.stop()
    this.#alarm?.cancel()
    this.#alarm = undefined
  }
}

/** The abort reason of a superseded stream. */
export function replacedError(): Error {
  return new Error('replaced by another stream')
}

function malformedFault(reason: Malformed, { peer, address }: PeerStream): Fault {
  if (reason === 'silence' || reason === 'hello-late') {
    return new Fault('stream-silent', `Cannot read from ${peer} at ${address}: ${reasonTexts[reason]}`, {
      hint: 'Check that the other node is running and reachable; the session reconnects automatically.',
      details: { peer, address, reason },
    })
  }
  return new Fault('stream-malformed', `Cannot read from ${peer} at ${address}: ${reasonTexts[reason]}`, {
    hint: 'Check that both nodes run compatible versions; the session reconnects automatically.',
    details: { peer, address, reason },
  })
}

const reasonTexts: Readonly<Record<Malformed, string>> = {
  magic: 'the session preamble is invalid',
  version: 'there is no common protocol version',
  kind: 'a packet has an unknown kind',
  flags: 'a segment has unknown flags',
  head: 'a packet header has an invalid length',
  length: 'a packet has an invalid length',
  hello: 'the hello is malformed or repeated',
  order: 'a packet arrived out of order',
  sequence: 'segments are missing',
  frame: 'a frame has inconsistent sizes',
  trailing: 'a frame has trailing bytes',
  credit: 'the flow-control window was exceeded',
  acknowledgement: 'the peer acknowledged data that was never sent',
  'hello-late': `no hello was received within ${helloMsMax} ms`,
  silence: `timed out after ${silenceMsMax} ms waiting for data`,
}
