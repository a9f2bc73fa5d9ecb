// Limits for commands that scan many actors.
import { Fault } from '../../../runtime/fault.ts'

/** Maximum actors per scan; blocks the thread for about 50 ms. */
export const scannedActorsMax = 200_000
/** Default row limit. */
export const listedDefault = 100
/** Maximum row limit. */
export const listedMax = 10_000

/** Counts visited actors and throws at the limit. */
export class Scan {
  readonly #command: string
  #count = 0

  constructor(command: string) {
    this.#command = command
  }

  get count(): number {
    return this.#count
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
