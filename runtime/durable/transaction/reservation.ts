// Keeps a transaction's turn at an entity, which meanwhile handles ordinary messages and defers other transactions.
//
// A handler of one entity may be asking another entity that the transaction has locked, while the transaction waits for
// that handler. Giving up the lock would end this deadlock, but also the path order that prevents one between
// transactions. A reservation protects no data, so losing one costs only time.
import { Envelope } from '../../protocol/envelope.ts'
import { Deadline } from '../../time/timer-queue.ts'
import { addActivity, findActivity, removeActivity } from '../../handlers/activities.ts'
import { lockName, transactionAborted } from '../../protocol/transaction-messages.ts'
import type { Cell } from '../../cell/cell.ts'
import type { Origin } from '../../protocol/envelope.ts'
import type { Activity, HandOverMessage } from '../../handlers/work.ts'
import type { LockRequest } from '../../protocol/transaction-messages.ts'

const activityKey = 'reservation:'

export function reservationOf(cell: Cell): Reservation | undefined {
  return findActivity(cell, activityKey) as Reservation | undefined
}

export class Reservation implements Activity {
  readonly key: string = activityKey
  /** The transaction's id. */
  readonly id: string
  readonly #cell: Cell
  readonly #deferred: HandOverMessage[] = []
  readonly #expiry = new Deadline(() => this.end())

  constructor(cell: Cell, id: string) {
    this.#cell = cell
    this.id = id
  }

  begin(expiresMs: number): void {
    addActivity(this.#cell, this)
    this.#cell.host.timers.add(this.#expiry, expiresMs)
  }

  defer(request: LockRequest, origin: Origin): void {
    this.#deferred.push({ name: lockName, payload: request, origin })
  }

  /** Returns the deferred requests to the front of the mailbox, in their order. */
  end(): void {
    const cell = this.#cell
    if (!removeActivity(cell, this)) return
    for (const { name, payload, origin } of this.handOver().toReversed()) {
      cell.accepted++
      cell.mailbox.unshift(new Envelope(cell, name, payload, undefined, origin))
    }
    cell.wake()
  }

  handOver(): HandOverMessage[] {
    this.#cell.host.timers.remove(this.#expiry)
    return this.#deferred.splice(0)
  }

  abort(): void {
    for (const { origin } of this.handOver())
      origin?.refuse(transactionAborted(`"${this.#cell.path}" has stopped`))
  }
}
