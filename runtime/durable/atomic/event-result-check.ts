// Refuses the events of an entity that leave a state which no snapshot could store.
//
// A small state gets the full check after each message. For a large one, each event is also applied to a tracked copy,
// and only what it has written there is judged. If that leaves any doubt, the real state gets the full check.
import { TrackedCopy } from './tracked-copy.ts'
import { isRef } from '../../messaging/ref.ts'
import { judgePayload, payloadNodesMax } from '../../protocol/payload.ts'
import { recordBytesMax } from '../../contracts/journal.ts'
import { measureStorable, storedValuesMost } from '../state/storable.ts'
import type { Cell } from '../../cell/cell.ts'
import type { CommitLog } from '../writes/commit-log.ts'
import type { PayloadSize } from '../../protocol/payload.ts'

/** Up to this size, the full check costs about as much as tracking an event. */
const smallState: PayloadSize = { values: 200, bytes: 1_048_576 }

export class EventResultCheck {
  readonly #cell: Cell
  readonly #log: CommitLog
  /** `none` if an earlier release has stored events that left an unstorable state. Such an entity goes on as it did. */
  readonly #valuesMax: number | 'none' = payloadNodesMax
  /** At least the state's size. Undefined while the full check is due. */
  #size: PayloadSize | undefined = undefined
  /** It can be made again, so it need not double the memory of an idle entity. */
  #copy: WeakRef<TrackedCopy> | undefined = undefined
  #hasEvents = false

  /** Call while the state is the stored one. */
  constructor(cell: Cell, log: CommitLog) {
    this.#cell = cell
    this.#log = log
    if (log.willHaveData === false) return
    try {
      this.#size = this.#measure(storedValuesMost)
      this.#valuesMax = Math.max(payloadNodesMax, this.#size.values)
    } catch {
      this.#valuesMax = 'none'
    }
  }

  /** Call before each event is applied to the real state. @param apply applies it to a state */
  track(apply: (state: unknown) => unknown): void {
    this.#hasEvents = true
    const size = this.#size
    this.#size = undefined
    if (size === undefined || (size.values <= smallState.values && size.bytes <= smallState.bytes)) {
      this.#copy = undefined
      return
    }
    let copy = this.#copy?.deref()
    if (copy === undefined) this.#copy = new WeakRef((copy = new TrackedCopy(this.#cell.state)))
    const written = copy.apply(apply)
    if (written === undefined) return void (this.#copy = undefined)
    let { values, bytes } = size
    for (const [value, depth] of written) {
      const verdict = judgePayload(value, { isRef, valuesMax: payloadNodesMax, isStored: true, depth })
      if (verdict.problem !== undefined) return void (this.#copy = undefined)
      values += verdict.values
      bytes += verdict.bytes
    }
    if (values <= payloadNodesMax && bytes <= recordBytesMax) this.#size = { values, bytes }
  }

  /** Call when a handler has returned. @throws {Fault} `payload-unencodable` `payload-too-large` */
  check(): void {
    if (this.#hasEvents && this.#valuesMax !== 'none') this.#size ??= this.#measure(this.#valuesMax)
    this.#hasEvents = false
  }

  #measure(valuesMax: number): PayloadSize {
    const { state: data, path } = this.#cell
    const attempt = `store the state that the events of "${path}" leave`
    const size = measureStorable(data, attempt, { valuesMax })
    if (size.bytes <= recordBytesMax) return size
    const { codec } = this.#log.owner.durability
    return {
      ...size,
      bytes: codec.encode({ state: { version: 0, data, isChecked: true } }, attempt).byteLength,
    }
  }
}
