// Sends replication requests to one peer, with batching and a bounded in-flight window.
import { Fault } from '../../../runtime/faults/fault.ts'
import { Group, recordLength, tagsLength } from '../../journal/log/group.ts'
import { encodeReplicationMessage, namesPerMessageMax } from './replication-protocol.ts'
import type { Append } from '../../../runtime/contracts/journal.ts'
import type { Clock } from '../../../runtime/contracts/clock.ts'
import type {
  ReplicationResponse,
  ReplicationRequest,
  ReplicaStatus,
  OpenReplica,
} from './replication-protocol.ts'

/** Record batches in flight; the peer can group-commit them. */
export const copiesOpenMax = 8
/** Backpressure threshold for queued bytes. Further records are read from disk later. */
export const copiesWaitingBytesMax = 1_048_576

export interface ReplicationClientDeps {
  readonly clock: Clock
  /** The next request id, unique per peer. */
  nextNumber(): number
  /** Returns false under backpressure, and then calls `room` when writable. */
  send(bytes: Uint8Array, room: () => void): boolean
}

type Waiting = (answer: ReplicationResponse | undefined) => void

interface OpenRequest {
  readonly type: string
  readonly atMs: number
  readonly run: Waiting
  /** When a later request of its type was first answered. */
  overtakenMs: number | undefined
}

/** @typeParam M the caller's metadata per record */
export class ReplicationClient<M> {
  readonly #deps: ReplicationClientDeps
  /** Called per batch with the indexes of rejected records, or undefined if the outcome is unknown. */
  readonly #answered: (marks: readonly M[], refused: readonly number[] | undefined) => void
  readonly #open = new Map<number, OpenRequest>()
  /** Time of the last response, by request type. */
  readonly #answeredMs = new Map<string, number>()
  #nextOpen:
    | { readonly actors: OpenReplica[]; readonly found: Promise<readonly ReplicaStatus[]> }
    | undefined = undefined
  readonly #unsent: Uint8Array[] = []
  readonly #whenRoom: (() => void)[] = []
  #group = new Group()
  #marks: M[] = []
  #copying = 0
  #isDue = false
  #isClosed = false

  constructor(
    deps: ReplicationClientDeps,
    answered: (marks: readonly M[], refused: readonly number[] | undefined) => void,
  ) {
    this.#deps = deps
    this.#answered = answered
  }

  /** Since when requests of some type have had no response, or Infinity. A long queue that moves is no stall. */
  get stalledSinceMs(): number {
    let sinceMs = Infinity
    for (const { type, atMs } of this.#open.values())
      sinceMs = Math.min(sinceMs, Math.max(atMs, this.#answeredMs.get(type) ?? atMs))
    return sinceMs
  }

  /** Since when a request has been waiting although a later one was answered, or Infinity. It may have been lost. */
  get overtakenSinceMs(): number {
    let sinceMs = Infinity
    for (const { overtakenMs = Infinity } of this.#open.values()) sinceMs = Math.min(sinceMs, overtakenMs)
    return sinceMs
  }

  get isFull(): boolean {
    return !this.#isClosed && this.#group.recordBytes >= copiesWaitingBytesMax
  }

  /** Resolves once there is room for more records. */
  room(): Promise<void> {
    if (!this.isFull) return Promise.resolve()
    return new Promise((resolve) => this.#whenRoom.push(resolve))
  }

  /** Adds a record to the current batch. The body is copied. */
  add(append: Append, mark: M): void {
    const tagBytes = append.tags.length === 0 ? 0 : tagsLength(append.tags)
    this.#group.add(append, this.#marks.length + 1, recordLength(append, tagBytes), tagBytes)
    this.#marks.push(mark)
    this.#scheduleFlush()
  }

  /**
   * Opens a copy, ordered after all records added so far. Calls in the same turn share a request.
   * @throws {Fault} `node-lost`
   */
  async open(actor: OpenReplica): Promise<ReplicaStatus | undefined> {
    if (this.#nextOpen === undefined || this.#nextOpen.actors.length >= namesPerMessageMax) {
      const actors: OpenReplica[] = []
      this.#nextOpen = { actors, found: this.#openAll(actors) }
    }
    const index = this.#nextOpen.actors.push(actor) - 1
    return (await this.#nextOpen.found)[index]
  }

  /** @returns whether the peer has saved its records of the actor @throws {Fault} `node-lost` */
  async setAside(id: string): Promise<boolean> {
    const answer = await this.#ask({ type: 'set-aside', number: this.#deps.nextNumber(), id })
    return answer.type === 'saved' && answer.isSaved
  }

  async #openAll(actors: readonly OpenReplica[]): Promise<readonly ReplicaStatus[]> {
    await new Promise<void>((resolve) => this.#deps.clock.later(resolve))
    if (this.#nextOpen?.actors === actors) this.#nextOpen = undefined
    if (this.#marks.length > 0 && !this.#isClosed)
      await new Promise<void>((resolve) => this.#whenRoom.push(resolve))
    const answer = await this.#ask({ type: 'open', number: this.#deps.nextNumber(), actors })
    return answer.type === 'opened' ? answer.found : []
  }

  take(answer: ReplicationResponse): void {
    const waiting = this.#open.get(answer.number)
    if (waiting === undefined) return
    const nowMs = this.#deps.clock.now()
    for (const earlier of this.#open.values()) {
      if (earlier === waiting) break
      if (earlier.type === waiting.type) earlier.overtakenMs ??= nowMs
    }
    this.#open.delete(answer.number)
    this.#answeredMs.set(waiting.type, nowMs)
    waiting.run(answer)
  }

  /** Fails all pending requests. */
  close(): void {
    this.#isClosed = true
    for (const { run } of this.#open.values()) run(undefined)
    this.#open.clear()
    for (const run of this.#whenRoom.splice(0)) run()
  }

  #ask(request: ReplicationRequest): Promise<ReplicationResponse> {
    return new Promise((resolve, reject) => {
      const run: Waiting = (answer) => (answer === undefined ? reject(gone()) : resolve(answer))
      if (this.#isClosed) reject(gone())
      else this.#post(request, run)
    })
  }

  #post(request: ReplicationRequest, run: Waiting): void {
    this.#open.set(request.number, {
      type: request.type,
      atMs: this.#deps.clock.now(),
      run,
      overtakenMs: undefined,
    })
    this.#unsent.push(encodeReplicationMessage(request))
    if (this.#unsent.length === 1) this.#sendAll()
  }

  #sendAll(): void {
    for (let next = this.#unsent[0]; next !== undefined && !this.#isClosed; next = this.#unsent[0]) {
      if (!this.#deps.send(next, () => this.#sendAll())) return
      this.#unsent.shift()
    }
  }

  #scheduleFlush(): void {
    if (this.#isDue) return
    this.#isDue = true
    this.#deps.clock.soon(() => {
      this.#isDue = false
      this.#flush()
    })
  }

  #flush(): void {
    if (this.#marks.length === 0 || this.#copying >= copiesOpenMax || this.#isClosed) return
    const marks = this.#marks
    this.#marks = []
    this.#copying++
    const frame = this.#group.seal(0, 0)
    this.#post({ type: 'copy', number: this.#deps.nextNumber(), frame }, (answer) => {
      this.#copying--
      this.#answered(marks, answer?.type === 'copied' ? answer.refused : undefined)
      this.#flush()
    })
    // Encoding copied the frame, so the buffer can be reused.
    if (this.#group.isReusable) this.#group.clear()
    else this.#group = new Group()
    for (const run of this.#whenRoom.splice(0)) run()
  }
}

function gone(): Fault {
  return new Fault('node-lost', 'Cannot query a mirror: its node is gone or no longer a mirror', {
    hint: 'No action is needed: another node replaces it.',
    outcome: 'unknown',
  })
}
