// A run's history including uncommitted events, so that one commit holds every transition that one message causes.
import { invariant } from '../../../../runtime/base/invariant.ts'
import { localRef } from '../../../../runtime/messaging/ref.ts'
import { workflowInvalid } from '../faults.ts'
import { copyHistory, historyEvents } from './history.ts'
import type { CommitCodec } from '../../../../runtime/contracts/commit.ts'
import type { History, HistoryEvents, WorkflowSelf } from './history.ts'

/**
 * Serialized size of a workflow's input or result, a step's result or a signal. A step whose result is larger, or
 * cannot be serialized, pauses the run.
 */
export const workflowValueBytesMax = 1_048_576
/** A commit is written early at these sizes, well below the journal's limits. */
const batchEvents = 1_000
const batchBytes = 4 * workflowValueBytesMax

export class RunLog {
  /** Ahead of `self.state` until `commit`. Nothing outside the run may observe it before then. */
  history: History
  readonly #self: WorkflowSelf
  readonly #codec: CommitCodec
  #events: [name: keyof HistoryEvents, payload: unknown][] = []
  #effects: (() => void)[] = []
  #bytes = 0

  constructor(self: WorkflowSelf) {
    const codec = localRef(self.ref).host.durability?.codec
    invariant(codec !== undefined, 'A workflow runs without a journal')
    this.#self = self
    this.#codec = codec
    this.history = copyHistory(self.state)
  }

  get isFull(): boolean {
    return this.#events.length >= batchEvents || this.#bytes >= batchBytes
  }

  /**
   * Copies a value through the journal's codec, so that a first execution sees what a replay will see.
   * @throws {Fault} `payload-unencodable` `payload-too-large` `workflow-invalid`
   */
  copy<T>(value: T): T {
    if (
      value === undefined ||
      value === null ||
      typeof value === 'boolean' ||
      (typeof value === 'number' && value !== 0)
    )
      return value
    const bytes = this.#encode(value)
    if (bytes.byteLength > workflowValueBytesMax)
      throw workflowInvalid(`a value takes ${bytes.byteLength} bytes, more than ${workflowValueBytesMax}`)
    // Every recorded value is copied first, so this bounds the size of the batch.
    this.#bytes += bytes.byteLength
    return this.#codec.decode(bytes.slice()).events?.[0]?.[1] as T
  }

  /** In bytes. */
  sizeOf(value: unknown): number {
    return this.#encode(value).byteLength
  }

  #encode(value: unknown): Uint8Array {
    return this.#codec.encode({ events: [['value', value, 1]] }, `record a value of "${this.#self.path}"`)
  }

  record<K extends keyof HistoryEvents>(name: K, given: HistoryEvents[K]): void {
    const payload = this.#stamped(name, given) as HistoryEvents[K]
    const apply = historyEvents[name] as (history: History, payload: HistoryEvents[K]) => void
    apply(this.history, payload)
    this.#events.push([name, payload])
  }

  #stamped(name: keyof HistoryEvents, payload: unknown): unknown {
    const nowMs = this.#self.now()
    if (name === 'ended') return { ...(payload as HistoryEvents['ended']), endedMs: nowMs }
    if (name === 'continued') return { ...(payload as HistoryEvents['continued']), continuedMs: nowMs }
    if (name !== 'stepChanged' && name !== 'lent') return payload
    const { startedMs: _, tries: __, ...step } = payload as HistoryEvents['stepChanged']
    // A signal is tried before it is recorded, and `flow.now` must give the same time in a replay.
    const isReceipt = step.kind === 'signal' && step.status === 'completed'
    return { ...step, atMs: isReceipt ? (step.atMs ?? nowMs) : nowMs }
  }

  /** Defers an effect until the events before it are durable. */
  afterCommit(effect: () => void): void {
    this.#effects.push(effect)
  }

  /** @throws {Fault} those of `Self.persistAll` */
  async commit(): Promise<void> {
    const events = this.#events
    this.#events = []
    this.#bytes = 0
    if (events.length > 0) await this.#self.persistAll(events as never)
    for (const effect of this.#effects.splice(0)) effect()
  }

  /** Returns to the committed history. */
  rollBack(): void {
    this.history = copyHistory(this.#self.state)
    this.#events = []
    this.#effects = []
    this.#bytes = 0
  }
}
