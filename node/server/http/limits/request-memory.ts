// The share of the heap that the bodies and WebSocket messages in progress may take together.
import { getHeapStatistics } from 'node:v8'
import { Fault } from '../../../../runtime/fault.ts'

/** Requests up to this size are always admitted, so that large ones cannot block logins. */
export const smallRequestBytes = 16_384
const heapBytes = getHeapStatistics().heap_size_limit
/** A parsed value takes up to about 64 bytes, so one request can fill a quarter of the heap. */
const valuesPerRequest = Math.floor(heapBytes / 256)
const [quote = 0, backslash, comma, bracket, brace] = Buffer.from('"\\,[{')

/** The servers of one process share its heap. */
const anonymous = { bytes: 0, capacity: heapBytes / 8 }
const authenticated = { bytes: 0, capacity: heapBytes / 4 }

/** The memory of one request. */
export class Reservation {
  #pool = anonymous
  #bytes = 0

  /** Reserves what the densest JSON of that size would need, if memory is plentiful. That saves counting its values. */
  reserveWorstCase(bytes: number, isAnonymous: boolean): boolean {
    const { bytes: usedBytes, capacity } = isAnonymous ? anonymous : authenticated
    const isPlentiful = bytes <= valuesPerRequest && usedBytes + neededBytesOf(bytes, bytes) <= capacity / 4
    return isPlentiful && this.resize(bytes, bytes, isAnonymous)
  }

  /** Returns false, and holds nothing, if other requests leave no room. A request that is alone always fits. */
  resize(bytes: number, values: number, isAnonymous: boolean): boolean {
    this.release()
    if (bytes <= smallRequestBytes) return true
    const neededBytes = neededBytesOf(bytes, values)
    const pool = isAnonymous ? anonymous : authenticated
    if (pool.bytes > 0 && pool.bytes + neededBytes > pool.capacity) return false
    pool.bytes += neededBytes
    this.#pool = pool
    this.#bytes = neededBytes
    return true
  }

  release(): void {
    this.#pool.bytes -= this.#bytes
    this.#bytes = 0
  }
}

/** The text and its parsed form are both in memory. */
function neededBytesOf(bytes: number, values: number): number {
  return 2 * bytes + 64 * values
}

/** Counts the values of a JSON text before it is parsed. */
export class ValueCounter {
  count = 0
  #isInString = false
  #isEscaped = false

  /** @throws {Fault} `request-too-large` */
  add(chunk: Uint8Array): void {
    // An escape skips the next byte, which can be the first of the next chunk.
    let index = this.#isEscaped ? 1 : 0
    while (index < chunk.length) {
      if (this.#isInString) {
        // Most of a large body is in strings, and a native search is several times faster than this loop.
        // That of a Buffer is the fastest, but each call of it costs more than a small request's strings.
        const found =
          chunk.length > 1_024
            ? chunk.indexOf(quote, index)
            : Uint8Array.prototype.indexOf.call(chunk, quote, index)
        const end = found < 0 ? chunk.length : found
        let escapes = 0
        while (end - escapes > index && chunk[end - escapes - 1] === backslash) escapes++
        this.#isInString = found < 0 || escapes % 2 === 1
        index = end + (found < 0 ? escapes % 2 : 1)
      } else {
        const byte = chunk[index++]
        if (byte === quote) this.#isInString = true
        else if (byte === comma || byte === bracket || byte === brace) this.count++
      }
    }
    this.#isEscaped = index > chunk.length
    if (this.count <= valuesPerRequest) return
    throw new Fault('request-too-large', `Cannot parse a request of more than ${valuesPerRequest} values`, {
      hint: 'Split the request, or give the node a larger heap.',
    })
  }
}

export function requestsFull(): Fault {
  return new Fault(
    'requests-full',
    'Cannot read the request: other large requests use the memory for bodies',
    {
      hint: 'Retry in a second, or send fewer large requests at once.',
    },
  )
}
