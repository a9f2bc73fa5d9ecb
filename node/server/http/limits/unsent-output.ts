// Counts what a client has yet to read in the memory budget. It follows the connection itself, so it covers responses,
// streams and every kind of WebSocket alike.
import { memoryBudget } from '../../../platform/memory/memory-budget.ts'
import type { Socket } from 'node:net'
import type { BudgetedOutput } from '../../../platform/memory/memory-budget.ts'

/** The heap that one waiting write takes besides its data. */
const writeOverheadBytes = 160
/** Longer text waits as bytes, outside the heap. */
const textCharactersMost = 4_096

const counted = new WeakSet<Socket>()

/** A second call for the same connection does nothing. */
export function countOutput(connection: Socket, onDrop: (unsentBytes: number) => void): void {
  if (counted.has(connection) || connection.destroyed) return
  counted.add(connection)
  const output = new UnsentOutput(connection, onDrop)
  const write = connection.write.bind(connection) as (...args: unknown[]) => boolean
  connection.write = (data: unknown, second?: unknown, done?: unknown): boolean => {
    const encoding = typeof second === 'string' ? (second as BufferEncoding) : undefined
    const isLongText = typeof data === 'string' && data.length > textCharactersMost
    const wasEmpty = output.isEmpty
    if (!wasEmpty) output.measure()
    const hasRoom = write(isLongText ? Buffer.from(data, encoding) : data, second, done)
    // The system takes most writes whole, and then there is nothing to count.
    if (!wasEmpty || connection.writableLength > 0) memoryBudget.setOutput(output, output.wrote())
    return hasRoom
  }
  connection.on('close', () => memoryBudget.setOutput(output, 0))
}

class UnsentOutput implements BudgetedOutput {
  readMs = 0
  readonly #connection: Socket
  readonly #onDrop: (unsentBytes: number) => void
  #length = 0
  #overheadBytes = 0
  /** What was left of the write in progress. */
  #writingBytes = 0

  constructor(connection: Socket, onDrop: (unsentBytes: number) => void) {
    this.#connection = connection
    this.#onDrop = onDrop
  }

  /** When it was last measured. */
  get isEmpty(): boolean {
    return this.#length === 0
  }

  measure(): number {
    const length = this.#unsentLength()
    const writingBytes = length === 0 ? 0 : this.#unwrittenBytes()
    if (length === 0 || length < this.#length || writingBytes < this.#writingBytes)
      this.readMs = performance.now()
    if (length < this.#length) this.#overheadBytes = Math.floor((this.#overheadBytes * length) / this.#length)
    this.#length = length
    this.#writingBytes = writingBytes
    return length + this.#overheadBytes
  }

  /** As `measure`, just after a write. */
  wrote(): number {
    if (this.isEmpty) [this.readMs, this.#writingBytes] = [performance.now(), 0]
    this.#length = this.#unsentLength()
    this.#overheadBytes = this.#length === 0 ? 0 : this.#overheadBytes + writeOverheadBytes
    return this.#length + this.#overheadBytes
  }

  drop(): void {
    this.#onDrop(this.#length)
    this.#connection.destroy()
  }

  #unsentLength(): number {
    return this.#connection.destroyed ? 0 : this.#connection.writableLength
  }

  /** `writableLength` falls only when a whole write has ended. Node.js reads this field for its own timeouts. */
  #unwrittenBytes(): number {
    const handle = Reflect.get(this.#connection, '_handle') as { writeQueueSize?: number } | null
    return handle?.writeQueueSize ?? 0
  }
}
