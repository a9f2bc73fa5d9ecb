// Holds inbound streams until their hello identifies a session.
import { SessionStream } from './session-stream.ts'
import type { Clock } from '../../runtime/contracts/clock.ts'
import type { PeerStream } from '../../runtime/contracts/transport.ts'
import type { Hello } from './hello.ts'
import type { StreamOwner } from './session-stream.ts'
import type { Malformed } from './packet.ts'

/** Maximum streams awaiting a hello. */
export const pendingHellosMax = 1_000

/** The reason for rejecting a stream. */
export interface Refusal {
  /** In fault code form: `noun-state`. */
  readonly code: string
  /** If true, the peer ends the session instead of retrying. */
  readonly isFinal: boolean
}

/** A `Reconnector` or a bare `Session`. */
export interface StreamTarget {
  accept(stream: SessionStream, hello: Hello): void
}

export interface SessionAcceptorOptions {
  readonly clock: Clock
  /** Finds the session for a stream. The peer id is authenticated; the hello's contents are not. */
  welcome(hello: Hello, stream: PeerStream): StreamTarget | Refusal
  /** A stream was aborted before its session was known. */
  malformed?(reason: Malformed, stream: PeerStream): void
}

export class SessionAcceptor {
  readonly #options: SessionAcceptorOptions
  readonly #pending = new Set<SessionStream>()

  constructor(options: SessionAcceptorOptions) {
    this.#options = options
  }

  /** Number of streams awaiting a hello. */
  get waiting(): number {
    return this.#pending.size
  }

  accept(stream: PeerStream): void {
    const pending = new SessionStream(stream, this.#options.clock, this.#owner())
    if (this.#pending.size >= pendingHellosMax) return pending.refuse('reception-full', false)
    this.#pending.add(pending)
  }

  close(): void {
    for (const pending of this.#pending) pending.refuse('node-closing', false)
    this.#pending.clear()
  }

  #owner(): StreamOwner {
    return {
      hello: (stream, hello) => this.#onHello(stream, hello),
      lost: (stream, _why, reason) => {
        this.#pending.delete(stream)
        if (reason !== undefined) this.#options.malformed?.(reason, stream.stream)
      },
      refused: (stream) => void this.#pending.delete(stream),
      ...ignoredEvents,
    }
  }

  #onHello(stream: SessionStream, hello: Hello): void {
    this.#pending.delete(stream)
    const host = this.#options.welcome(hello, stream.stream)
    if ('accept' in host) host.accept(stream, hello)
    else stream.refuse(host.code, host.isFinal)
  }
}

/** Unused: these events matter only after the hello, when the stream has a new owner. */
const ignoredEvents = {
  acknowledged: () => undefined,
  segment: () => undefined,
  piece: () => undefined,
  end: () => undefined,
  prompt: () => undefined,
  read: () => undefined,
  drained: () => undefined,
  isWaiting: () => false,
} as const
