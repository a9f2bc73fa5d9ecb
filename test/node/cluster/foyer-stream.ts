// A fake join-endpoint stream with scripted input and recorded output.
import type { PeerStream, StreamListener } from '../../../runtime/transport.ts'

export class FakeJoinStream implements PeerStream {
  readonly peer = 'other'
  readonly purpose = 'foyer'
  readonly isDialled = true
  readonly way = 'direct'
  readonly address = 'memory/other'
  readonly queuedBytes = 0
  written = new Uint8Array(0)
  /** How it ended. */
  end: 'closed' | 'aborted' | 'cut' | undefined = undefined
  #listener: StreamListener | undefined = undefined

  write(bytes: Uint8Array): void {
    this.written = Uint8Array.of(...this.written, ...bytes)
  }

  listen(listener: StreamListener): void {
    this.#listener = listener
  }

  close(): void {
    this.#finish('closed')
  }

  abort(): void {
    this.#finish('aborted')
  }

  /** Simulates the peer closing the stream. */
  cut(): void {
    this.#finish('cut')
  }

  /** Delivers input in chunks of the given size. */
  come(said: Uint8Array | string, pieceBytes: number = Infinity): void {
    const bytes = typeof said === 'string' ? new TextEncoder().encode(said) : said
    for (let at = 0; at < bytes.byteLength; at += pieceBytes)
      this.#listener?.data(bytes.subarray(at, Math.min(bytes.byteLength, at + pieceBytes)))
  }

  #finish(end: 'closed' | 'aborted' | 'cut'): void {
    if (this.end !== undefined) return
    this.end = end
    this.#listener?.closed(end === 'closed' ? undefined : new Error(end))
  }
}
