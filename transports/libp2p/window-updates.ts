// Coalesces yamux window updates. Yamux sends one per chunk read, even when the peer has plenty of window left.

/** Maximum withheld credit: a quarter of the initial window, so the sender never stalls on it. */
export const unannouncedBytesMax: number = 65_536

const headerBytes = 12
const windowUpdate = 1

/** One instance per connection. */
export class WindowUpdates {
  #stream = 0
  #bytes = 0

  /**
   * Withholds the data if it is a window update that can go out with the next write.
   * @returns false if the caller must send it, after the result of `take`
   */
  keep(pieces: readonly Uint8Array[]): boolean {
    const [header] = pieces
    if (pieces.length !== 1 || header?.byteLength !== headerBytes) return false
    const view = new DataView(header.buffer, header.byteOffset, headerBytes)
    // An update with flags opens or closes a stream.
    if (view.getUint8(1) !== windowUpdate || view.getUint16(2) !== 0) return false
    const stream = view.getUint32(4)
    const bytes = view.getUint32(8)
    if ((this.#bytes > 0 && this.#stream !== stream) || this.#bytes + bytes >= unannouncedBytesMax)
      return false
    this.#stream = stream
    this.#bytes += bytes
    return true
  }

  /** Returns the withheld credit as one update, if there is any. */
  take(): readonly Uint8Array[] {
    if (this.#bytes === 0) return []
    const header = new Uint8Array(headerBytes)
    const view = new DataView(header.buffer)
    view.setUint8(1, windowUpdate)
    view.setUint32(4, this.#stream)
    view.setUint32(8, this.#bytes)
    this.#bytes = 0
    return [header]
  }
}
