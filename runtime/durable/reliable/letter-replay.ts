// Replays or discards a stored dead letter at its receiver, whose mailbox serializes the requests for one letter.
import { Fault } from '../../faults/fault.ts'
import { messageName } from '../../protocol/call-message.ts'
import { Envelope } from '../../protocol/envelope.ts'
import { refAt } from '../../messaging/ref.ts'
import { DeliveryReceipt } from './delivery-receipt.ts'
import { triesKey } from './inbox.ts'
import {
  hasLetterTimer,
  isLetterKey,
  letterTimer,
  letterUnwritten,
  readLetter,
  writeLetters,
} from './stored-letters.ts'
import { firingId } from '../../protocol/system-messages.ts'
import type { Cell } from '../../cell/cell.ts'
import type { Origin, Postponed } from '../../protocol/envelope.ts'
import type { DurableContext, Staged } from '../durable-context.ts'
import type { Mark } from './delivery-receipt.ts'
import type { StoredLetter } from './stored-letters.ts'

/** The payload of the message `$dead`. The reply says whether the letter was still stored. */
export interface LetterRequest {
  readonly action: 'replay' | 'discard'
  readonly key: string
}

export async function takeLetterRequest(
  cell: Cell,
  durable: DurableContext,
  { payload, origin }: Envelope,
): Postponed {
  const { action, key } = Object(payload) as LetterRequest
  const { path, definition, host } = cell
  try {
    await durable.settle(false)
    await writeLetters(cell, durable)
    const letter = isLetterKey(key) ? await readLetter(durable.durability, { path, key }) : undefined
    if (cell.extras.durable !== durable || hasLetterTimer(durable, key)) throw letterUnwritten(path)
    if (letter === undefined) return () => (origin?.settle(false), 'taken')
    if (action === 'discard') {
      ;(durable.stage().timers ??= []).push(letterTimer(cell, key))
      await durable.settle(false)
      await writeLetters(cell, durable)
      return () => (origin?.settle(true), 'taken')
    }
    if (!definition.isAtomic)
      throw new Fault('retry-conflict', `Cannot replay a message to "${path}": it could take effect twice`, {
        hint: 'Only defineEntity undoes a refused message. Check the actor, send a new message, and discard this one.',
      })
    return () => {
      const mark = new ReplayMark(cell, durable, { key, letter, origin })
      const receipt = new DeliveryReceipt(cell, mark, new Map())
      return new Envelope(cell, letter.name, letter.payload, refAt(host, letter.from), receipt)
    }
  } catch (error) {
    const fault = Fault.wrap(error, 'journal-failed', `Cannot ${action} a dead letter of "${path}"`)
    return () => (origin?.refuse(fault), 'taken')
  }
}

interface Replay {
  readonly key: string
  readonly letter: StoredLetter
  readonly origin: Origin | undefined
}

/** Deletes the letter in the handler's own commit. After any failure the letter stays, and the operator gets the fault. */
class ReplayMark implements Mark {
  /** That of the first delivery, so that the handler gets the same ids and idempotency keys. */
  readonly key: string
  readonly name: string
  readonly dueMs?: number
  readonly mayRunAhead = false
  readonly retriesOutages = true
  readonly outlastsFailure = true
  readonly #cell: Cell
  readonly #durable: DurableContext
  readonly #replay: Replay
  #isCommitted = false

  constructor(cell: Cell, durable: DurableContext, replay: Replay) {
    const { timer } = replay.letter
    this.key = timer === undefined ? triesKey(replay.letter) : firingId(timer)
    if (timer !== undefined) this.dueMs = timer.dueMs
    this.name = messageName(replay.letter)
    this.#cell = cell
    this.#durable = durable
    this.#replay = replay
  }

  get isRecorded(): boolean {
    return this.#isCommitted || hasLetterTimer(this.#durable, this.#replay.key)
  }

  stage(staged: Staged): void {
    ;(staged.timers ??= []).push(letterTimer(this.#cell, this.#replay.key))
  }

  committed(): Promise<void> {
    this.#isCommitted = true
    return writeLetters(this.#cell, this.#durable)
  }

  done(): void {
    this.#replay.origin?.settle(true)
  }

  unhandled(fault: Fault): void {
    this.#replay.origin?.refuse(fault)
  }

  recordInMemory(): void {
    // Only entities replay letters.
  }

  failed(): void {
    // Only the operator repeats a replay.
  }

  stuck(): void {
    // As above.
  }
}
