// Limits for commands that scan many actors.
import { Fault } from '../../../runtime/faults/fault.ts'

/** Actors that a command scans in one thread, which blocks it for about 50 ms. */
export const scannedActorsMax = 200_000
/** Default row limit. */
export const listedDefault = 100
/** Rows that a command lists. */
export const listedMax = 10_000

/** Counts visited actors and throws at the limit. */
export class Scan {
  readonly #command: string
  #count = 0

  constructor(command: string) {
    this.#command = command
  }

  /** @throws {Fault} `scan-too-wide` */
  step(): void {
    this.#count++
    if (this.#count <= scannedActorsMax) return
    throw new Fault(
      'scan-too-wide',
      `Cannot run "${this.#command}": it would scan more than ${scannedActorsMax} actors`,
      {
        hint: 'Narrow it with a path, or omit filtering and sorting.',
      },
    )
  }
}
