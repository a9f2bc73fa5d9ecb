// The frames in flight on one lane of an in-memory wire, and their counters.
import { recordWords } from '../../runtime/contracts/wire.ts'
import type { Frame, Lane, WireCounts } from '../../runtime/contracts/wire.ts'

export interface FrameSize {
  readonly records: number
  readonly bytes: number
}

export interface InFlightFrame {
  readonly frame: Frame
  readonly bytes: number
  /** Earliest delivery time. */
  readonly atMs: number
}

export class MemoryLane {
  readonly name: Lane
  /** Size of the last rejected frame. The writer is notified when it fits. */
  blocked: FrameSize | undefined = undefined
  /** Records and bytes in flight. */
  records = 0
  bytes = 0
  #flights: InFlightFrame[] = []
  #written = 0

  constructor(name: Lane) {
    this.name = name
  }

  get counts(): WireCounts {
    return { written: this.#written, taken: this.#written - this.records }
  }

  get next(): InFlightFrame | undefined {
    return this.#flights[0]
  }

  /** Copies the frame and transfers its attachments. */
  put(frame: Frame, atMs: number): void {
    const copy: Frame = {
      words: frame.words.slice(0, frame.count * recordWords),
      count: frame.count,
      body: new Uint8Array(frame.body),
      attachments: frame.attachments.map((attachment) => attachment.transfer()),
    }
    const bytes = bytesOf(copy)
    // Preserve FIFO order regardless of the frame's delay.
    this.#flights.push({ frame: copy, bytes, atMs: Math.max(atMs, this.#flights.at(-1)?.atMs ?? 0) })
    this.#written += copy.count
    this.records += copy.count
    this.bytes += bytes
  }

  shift(): InFlightFrame | undefined {
    return this.#flights.shift()
  }

  /** Releases the credit of a delivered frame. */
  delivered({ frame, bytes }: InFlightFrame): void {
    this.records -= frame.count
    this.bytes -= bytes
  }

  /** Drops the frames in flight. They remain counted as written but not taken. */
  lose(): void {
    this.#flights = []
  }
}

export function bytesOf({ count, body, attachments }: Frame): number {
  const attachedBytes = attachments.reduce((sum, { byteLength }) => sum + byteLength, 0)
  return count * recordWords * 4 + body.byteLength + attachedBytes
}
