// Encodes commits as record bodies and decodes untrusted bodies.
import { parseCommit, patchFormat, sharedObjectsFormat } from './commit-schema.ts'
import { Decoder } from '../../transports/codec/decoder.ts'
import { Encoder } from '../../transports/codec/encoder.ts'
import { copyIfPlain } from '../../transports/codec/plain.ts'
import { Fault } from '../../runtime/faults/fault.ts'
import { recordBytesMax } from '../../runtime/contracts/journal.ts'
import {
  findSharedObjects,
  replaceObjects,
  restoreSharedObjects,
} from '../../runtime/durable/state/shared-objects.ts'
import { describeThrown } from '../../runtime/faults/thrown.ts'
import { checkStorable } from '../../runtime/durable/state/storable.ts'
import type {
  Commit,
  CommitCause,
  CommitCodec,
  JournalEvent,
  ReliableMessage,
  TimerChange,
} from '../../runtime/contracts/commit.ts'

/** MessagePack's bytes for null, and for a short array, to which its length is added. */
const [nil, shortArray] = [0xc0, 0x90]
/** The number of fields up to the cause. A commit with a later field must bring its cause along. */
const fieldsWithCause = 10

/**
 * Stands for a ref until the shared objects are restored. A stored Set may have two refs to one path. They can now be
 * one object, which would shift the numbers of all later objects.
 */
class StoredRef {
  readonly path: string

  constructor(path: string) {
    this.path = path
  }
}

/**
 * A body is a positional array of the commit's fields in declaration order, with null for absent fields and no
 * field names. Each body can be decoded independently.
 */
export class BodyCodec implements CommitCodec {
  readonly #encoder: Encoder = new Encoder({ isWhole: true })
  readonly #causeEncoder: Encoder = new Encoder({ isWhole: true })
  readonly #refAt: (path: string) => unknown
  /** Whether the body that is being decoded has refs. */
  #hasRefs = false
  readonly #decoder: Decoder = new Decoder({
    refAt: (path) => {
      this.#hasRefs = true
      return new StoredRef(path)
    },
  })

  /** @param refAt makes a ref of a path */
  constructor(refAt: (path: string) => unknown) {
    this.#refAt = refAt
  }

  encode(commit: Commit, attempt: string): Uint8Array {
    const row = this.#row(commit, attempt)
    if (mayBeUnreadable(commit)) checkReadable(row, attempt)
    const { bytes } = this.#encoder.encode(row, row.length)
    if (bytes.byteLength > recordBytesMax) throw tooLarge(bytes.byteLength, attempt)
    return bytes
  }

  copy(value: unknown, attempt: string): unknown {
    return (
      copyIfPlain(value) ??
      this.decode(Uint8Array.from(this.encode({ replies: [['', value]] }, attempt))).replies?.[0]?.[1]
    )
  }

  /** An entity has already encoded its state to see whether it has changed, and this saves encoding it again. */
  withCause(body: Uint8Array, cause: CommitCause): Uint8Array {
    // A body begins with a byte of flags and the header of its array.
    const last = this.#causeEncoder.encode([cause], 1).bytes.subarray(2)
    const lastAt = body.byteLength + fieldsWithCause - 1 - ((body[1] ?? 0) - shortArray)
    if (lastAt + last.byteLength > recordBytesMax) return body
    const longer = Buffer.allocUnsafe(lastAt + last.byteLength)
    longer.set(body)
    longer[1] = shortArray + fieldsWithCause
    for (let index = body.byteLength; index < lastAt; index++) longer[index] = nil
    longer.set(last, lastAt)
    return new Uint8Array(longer.buffer, longer.byteOffset, longer.byteLength)
  }

  decode(body: Uint8Array): Commit {
    this.#hasRefs = false
    const row = this.#decoder.decode(body, [])
    try {
      const commit = parseCommit(row)
      if (commit.state !== undefined) this.#restoreState(commit.state)
      if (commit.converted !== undefined) this.#restoreState(commit.converted)
      if (commit.events !== undefined) for (const event of commit.events) this.#restoreEvent(event)
      if (this.#hasRefs)
        replaceObjects(commit, (one) => (one instanceof StoredRef ? this.#refAt(one.path) : one))
      return commit
    } catch (error) {
      const { message } = describeThrown(error)
      throw new Fault('frame-malformed', `Cannot read a commit of ${body.byteLength} bytes: ${message}`, {
        hint: 'Verify the journal: the record is corrupt, forged, or from another version.',
        cause: error,
      })
    }
  }

  #restoreState(state: NonNullable<Commit['state']>): void {
    restoreSharedObjects(state.data, state.shared)
  }

  #restoreEvent(event: JournalEvent): void {
    if (event[3] === undefined) return
    restoreSharedObjects(event[1], event[3])
  }

  #row(commit: Commit, attempt: string): unknown[] {
    const { events, state, timers, sender, sent, arrived, handled, replies, converted } = commit
    const row: unknown[] = events === undefined ? [] : [this.#events(events, attempt)]
    if (state !== undefined) row[1] = this.#state(state, attempt)
    if (timers !== undefined) row[2] = timers.map((timer) => this.#all(timerRow(timer), attempt))
    if (sender !== undefined) row[3] = this.#admit(sender, attempt)
    if (sent !== undefined) row[4] = sent.map((letter) => this.#all(letterRow(letter), attempt))
    if (arrived !== undefined) row[5] = this.#admit(arrived, attempt)
    if (handled !== undefined) row[6] = this.#admit(handled, attempt)
    if (replies !== undefined) row[7] = replies.map((reply) => this.#all(reply, attempt))
    if (converted !== undefined) row[8] = this.#state(converted, attempt)
    if (commit.cause !== undefined) row[9] = commit.cause
    // A patch nests its values more deeply than their state does.
    if (commit.patch !== undefined) checkStorable(commit.patch.changes, attempt, { name: 'patch' })
    if (commit.patch !== undefined)
      row[10] = [
        patchFormat,
        this.#encoder.admitState(commit.patch.changes, attempt),
        this.#admit(commit.patch.removed ?? null, attempt),
      ]
    for (let index = 0; index < row.length; index++) row[index] ??= null
    return row
  }

  #state(state: NonNullable<Commit['state']>, attempt: string): unknown[] {
    if (state.isChecked !== true) checkStorable(state.data, attempt)
    const row = [state.version, this.#encoder.admitState(state.data, attempt)]
    const shared = state.shared ?? findSharedObjects(state.data)
    if (state.removed !== undefined)
      return [...row, shared ?? [], sharedObjectsFormat, this.#admit(state.removed, attempt)]
    return shared === undefined || shared.length === 0 ? row : [...row, shared, sharedObjectsFormat]
  }

  /** Avoids copying when all events are plain data, the common case. */
  #events(events: readonly JournalEvent[], attempt: string): readonly unknown[] {
    // By index: this is done for each commit, and iterators would cost as much as all the rest.
    for (let index = 0; index < events.length; index++) {
      const event = events[index] as JournalEvent
      const isPlain = this.#isPlain(event[0], attempt) && this.#isPlain(event[1], attempt)
      if (!isPlain) return events.map((one) => this.#all(one, attempt))
    }
    return events
  }

  #isPlain(value: unknown, attempt: string): boolean {
    return this.#encoder.admit(value, attempt) === value
  }

  #all(parts: readonly unknown[], attempt: string): unknown[] {
    return parts.map((part) => this.#admit(part, attempt))
  }

  /** Normalizes each payload separately, so it has the same depth limit as a message. */
  #admit(payload: unknown, attempt: string): unknown {
    return this.#encoder.admit(payload, attempt)
  }
}

/** Names, keys and times come from an app, which may pass any value. The common commits skip the full check. */
function mayBeUnreadable({ timers, sent, events, replies }: Commit): boolean {
  return (
    (timers ?? sent) !== undefined || events?.some(lacksName) === true || replies?.some(lacksName) === true
  )
}

function lacksName(row: readonly unknown[]): boolean {
  return typeof row[0] !== 'string'
}

/** A record that the reader refuses would keep its actor from ever loading again. */
function checkReadable(row: readonly unknown[], attempt: string): void {
  try {
    parseCommit(row)
  } catch (error) {
    throw new Fault('payload-unencodable', `Cannot ${attempt}: ${describeThrown(error).message}`, {
      hint: 'Store plain data, with strings as names and keys, and numbers as times.',
    })
  }
}

function timerRow(timer: TimerChange): unknown[] {
  if (timer.name === undefined) return [timer.key]
  const { key, name, payload, dueMs, periodMs, catchUp } = timer
  const row = [key, name, payload, dueMs, periodMs ?? null, catchUp]
  return timer.isGuarded === true ? [...row, true] : row
}

function letterRow({ to, number, name, payload }: ReliableMessage): unknown[] {
  return [to, number, name, payload]
}

function tooLarge(bytes: number, attempt: string): Fault {
  return new Fault(
    'payload-too-large',
    `Cannot ${attempt}: it takes ${bytes} bytes, a record has at most ${recordBytesMax}`,
    {
      hint: 'Persist less at once, reduce the state, or store large data externally.',
      details: { bytes, recordBytesMax },
    },
  )
}
