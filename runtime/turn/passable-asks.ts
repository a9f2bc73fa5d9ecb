// Indexes the asks at the front of a mailbox that a light caller may pass, so that a search reads only new arrivals.
//
// They end at the first message that someone may know to have arrived: a tell, or an ask of an actor. Stored work can be
// passed, and is not counted.
import { reliableName, reminderName } from '../protocol/system-messages.ts'
import { stepName } from '../protocol/transaction-messages.ts'
import { isHeavy } from './backlog.ts'
import type { Waiting } from './backlog.ts'
import type { Envelope } from '../protocol/envelope.ts'
import type { Mailbox } from '../cell/mailbox.ts'

interface Ask extends Waiting {
  readonly caller: string
  /** Rises in the order of the mailbox. */
  readonly number: number
}

export class PassableAsks {
  readonly #mailbox: Mailbox
  readonly #describe: (envelope: Envelope) => Waiting
  /** The start of the mailbox at the last `update`, in its order. Stored work has no ask. */
  readonly #indexed = new Map<Envelope, Ask | undefined>()
  readonly #byCaller = new Map<string, Set<Ask>>()
  readonly #movedAhead = new WeakSet<Envelope>()
  #last: Envelope | undefined = undefined
  #count = 0

  constructor(mailbox: Mailbox, describe: (envelope: Envelope) => Waiting) {
    this.#mailbox = mailbox
    this.#describe = describe
  }

  /** Call it before the other methods. Returns false while asks that were moved ahead wait, since none may pass those. */
  update(): boolean {
    const mailbox = this.#mailbox
    const first = mailbox.at(0)
    if (first === undefined || this.#movedAhead.has(first)) return false
    for (const envelope of this.#indexed.keys()) {
      if (envelope === first) break
      this.#remove(envelope)
    }
    // A message has been removed from the middle.
    if (this.#indexed.size > 0 && mailbox.at(this.#indexed.size - 1) !== this.#last) this.clear()
    for (let next; (next = mailbox.at(this.#indexed.size)) !== undefined && this.#add(next);)
      this.#last = next
    return true
  }

  /** Releases the messages, which may have been handled since the last `update`. */
  clear(): void {
    if (this.#last === undefined && this.#indexed.size === 0) return
    this.#indexed.clear()
    this.#byCaller.clear()
    this.#last = undefined
  }

  *inOrder(): Generator<Waiting> {
    for (const ask of this.#indexed.values()) if (ask !== undefined) yield ask
  }

  /** The first asks of light callers, in order. Asks without a caller are the program's own, which is never light. */
  ofLightCallers(max: number): Waiting[] {
    const most = this.#byCaller.values().reduce((count, { size }) => Math.max(count, size), 0)
    const light: Ask[] = []
    for (const [caller, asks] of this.#byCaller)
      if (caller !== '' && !isHeavy(asks.size, most))
        for (const ask of asks.values().take(max)) light.push(ask)
    return light.toSorted((a, b) => a.number - b.number).slice(0, max)
  }

  /** @param asks in order */
  moveAhead(asks: readonly Waiting[]): void {
    const mailbox = this.#mailbox
    const favoured = new Set(asks.map(({ envelope }) => envelope))
    let from = mailbox.count - 1
    while (from > 0 && mailbox.at(from) !== asks[0]?.envelope) from--
    const moved = mailbox.extract(mailbox.count - from, (envelope) => favoured.has(envelope))
    for (const envelope of moved) this.#remove(envelope)
    this.#last = mailbox.at(this.#indexed.size - 1)
    for (const envelope of moved.toReversed()) {
      this.#movedAhead.add(envelope)
      mailbox.unshift(envelope)
    }
  }

  /** Returns false if the message cannot be passed. */
  #add(envelope: Envelope): boolean {
    const { name, origin, from } = envelope
    if (this.#indexed.has(envelope)) return false
    if (name === reliableName || name === reminderName || name === stepName) {
      this.#indexed.set(envelope, undefined)
      return true
    }
    if (origin?.isAsk !== true || from !== undefined) return false
    const waiting = this.#describe(envelope)
    const { caller } = waiting
    if (typeof caller !== 'string') return false
    const ask = { ...waiting, caller, number: this.#count++ }
    this.#indexed.set(envelope, ask)
    this.#byCaller.set(caller, (this.#byCaller.get(caller) ?? new Set<Ask>()).add(ask))
    return true
  }

  #remove(envelope: Envelope): void {
    const ask = this.#indexed.get(envelope)
    this.#indexed.delete(envelope)
    const others = ask && this.#byCaller.get(ask.caller)
    if (ask !== undefined && others?.delete(ask) === true && others.size === 0)
      this.#byCaller.delete(ask.caller)
  }
}
