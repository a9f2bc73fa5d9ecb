// A mutant is a deliberate bug, expressed as one text replacement in the source.

export interface Mutant {
  /** A short description, also used to select the mutant. */
  readonly name: string
  readonly file: string
  /** Must occur exactly once in the file. */
  readonly find: string
  readonly plant: string
  /** The tests that must detect it. The simulator's mutants have none. */
  readonly tests?: readonly string[]
  /** Runs only the tests whose names contain this. */
  readonly testName?: string | undefined
}
