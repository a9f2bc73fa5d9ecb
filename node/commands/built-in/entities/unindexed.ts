// An operator's tools show the rows that an index has, and name the entities that it lacks.
import type { QueryAccess } from '../../../features/queries/index.ts'

export interface WithUnindexed {
  /** The first entities that are left out because they cannot be indexed. */
  readonly unindexed?: readonly string[]
}

/** Pass it to each query of a command, and add its `report` to the result. */
export class Unindexed implements QueryAccess {
  readonly #paths = new Set<string>()

  readonly skipped = (paths: readonly string[]): void => {
    for (const path of paths) this.#paths.add(path)
  }

  get report(): WithUnindexed {
    return this.#paths.size === 0 ? {} : { unindexed: [...this.#paths].toSorted() }
  }
}
