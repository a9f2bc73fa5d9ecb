// Handles the RPCs that only the main thread serves: lookups, activation, remote spawns and the journal.
import type { Border } from '../../transports/link/border.ts'
import type { Calls } from './orders.ts'
import type { HeadOffice } from './head-office.ts'
import type { Home } from '../../transports/link/record.ts'
import type { Host } from '../../runtime/cell.ts'
import type { JournalDesk } from './journal-desk.ts'

export interface InquiryParts {
  readonly office: HeadOffice
  readonly border: Border
  readonly host: Host
  /** Undefined on a node without a journal. */
  readonly journal: JournalDesk | undefined
}

export class Inquiries {
  readonly #parts: InquiryParts

  constructor(parts: InquiryParts) {
    this.#parts = parts
  }

  /** @returns undefined for any other method */
  answer(thread: number, verb: string, input: unknown): Promise<unknown> | undefined {
    const { office, host, journal } = this.#parts
    if (verb === 'resolve')
      return new Promise((resolve) =>
        office.resolve(input as string, (home) => resolve(this.#homeFor(thread, home))),
      )
    if (verb === 'start-far') {
      const { child, owner } = input as Calls['start-far']['input']
      return host.abroad?.start(child, owner).then(() => null)
    }
    if (verb !== 'awaken') return journal?.answer(thread, verb, input)
    const { path, waitMs } = input as Calls['awaken']['input']
    return new Promise((resolve) =>
      office.awaken(path, waitMs, (found) =>
        resolve(typeof found === 'string' ? found : this.#homeFor(thread, found)),
      ),
    )
  }

  /** Translates a home for a worker, which reaches other nodes through the main thread. */
  #homeFor(thread: number, home: Home | undefined): Home | null {
    return home === undefined ? null : this.#parts.border.homeOut(home, thread)
  }
}
