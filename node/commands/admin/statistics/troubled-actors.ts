// Selects the actors of a thread that have the longest mailboxes or keep failing.
import { keepsFailing } from '../../../../runtime/cell/diagnostics/crash-loop.ts'
import { mailboxAgeMs } from '../../../../runtime/cell/diagnostics/mailbox-age.ts'
import type { Cell, Host } from '../../../../runtime/cell/cell.ts'
import type { ThreadStatistics } from './statistics.ts'

export const troubledRows = 5

export class TroubledActors {
  readonly #nowMs: number
  readonly #failing: Cell[] = []
  /** The longest mailbox first. */
  #backlogs: Cell[] = []

  constructor({ clock }: Host) {
    this.#nowMs = clock.now()
  }

  add(cell: Cell): void {
    if (this.#failing.length < troubledRows && keepsFailing(cell, this.#nowMs)) this.#failing.push(cell)
    if (cell.waiting > (this.#backlogs[troubledRows - 1]?.waiting ?? 0))
      this.#backlogs = [...this.#backlogs, cell]
        .toSorted((a, b) => b.waiting - a.waiting)
        .slice(0, troubledRows)
  }

  read(): Pick<ThreadStatistics, 'backlogs' | 'failing'> {
    return {
      backlogs: this.#backlogs.map((cell) => ({
        path: cell.path,
        waiting: cell.waiting,
        ageMs: mailboxAgeMs(cell, this.#nowMs),
      })),
      failing: this.#failing.map(({ path, extras }) => ({
        path,
        restarts: extras.restarts,
        message: extras.lastFault?.message.slice(0, 300).toWellFormed() ?? '',
      })),
    }
  }
}
