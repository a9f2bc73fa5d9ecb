// Counts the bodies and WebSocket messages in progress in the memory budget.
import { getHeapStatistics } from 'node:v8'
import { Fault } from '../../../../runtime/faults/fault.ts'
import { memoryBudget } from '../../../platform/memory/memory-budget.ts'

/** A quiet client's requests up to this size use the budget's reserve, so that large ones cannot block logins. */
export const smallRequestBytes = 16_384
/** The objects that track a request while it runs. */
const requestOverheadBytes = 1_024
/** A parsed value takes up to about 64 bytes, so one request can fill a quarter of the heap. */
const valuesPerRequest = Math.floor(getHeapStatistics().heap_size_limit / 256)
const [quote = 0, backslash, comma, bracket, brace] = Buffer.from('"\\,[{')

/** The large requests in progress, and the most of the budget that they may take. */
const anonymous = { bytes: 0, capacity: memoryBudget.capacityBytes / 3 }
const authenticated = { bytes: 0, capacity: memoryBudget.capacityBytes }

/** The memory of one request. */
export class Reservation {
  /** Undefined for a small request. */
  #pool: typeof anonymous | undefined
  #bytes = 0

  /** Reserves what the densest JSON of that size would need, if memory is plentiful. That saves counting its values. */
  reserveWorstCase(bytes: number, isAnonymous: boolean): boolean {
    const { bytes: usedBytes, capacity } = isAnonymous ? anonymous : authenticated
    const isPlentiful = bytes <= valuesPerRequest && usedBytes + neededBytesOf(bytes, bytes) <= capacity / 4
    return isPlentiful && this.resize(bytes, bytes, isAnonymous)
  }

  /** For a small request, whose values are not counted. @param isQuiet its client has little else in progress */
  reserveSmall(bytes: number, isQuiet: boolean): boolean {
    this.release()
    const neededBytes = neededBytesOf(bytes, Math.ceil(bytes / 8))
    if (!memoryBudget.reserve(neededBytes, isQuiet ? 'quiet' : 'normal')) return false
    this.#bytes = neededBytes
    return true
  }

  /** Returns false, and holds nothing, if there is no room. A large request that is alone always fits. */
  resize(bytes: number, values: number, isAnonymous: boolean): boolean {
    if (bytes <= smallRequestBytes) return this.reserveSmall(bytes, true)
    this.release()
    const neededBytes = neededBytesOf(bytes, values)
    const pool = isAnonymous ? anonymous : authenticated
    if (pool.bytes > 0 && pool.bytes + neededBytes > pool.capacity) return false
    if (!memoryBudget.reserve(neededBytes, pool.bytes === 0 ? 'always' : 'normal')) return false
    pool.bytes += neededBytes
    this.#pool = pool
    this.#bytes = neededBytes
    return true
  }

  release(): void {
    if (this.#pool !== undefined) this.#pool.bytes -= this.#bytes
    memoryBudget.release(this.#bytes)
    this.#pool = undefined
    this.#bytes = 0
  }
}

/** The text and its parsed form are both in memory. */
function neededBytesOf(bytes: number, values: number): number {
  return requestOverheadBytes + 2 * bytes + 64 * values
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
