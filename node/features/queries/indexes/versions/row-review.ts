// Compares all rows of an index without `indexVersion` with this release's code, in the background.
//
// The first pass covers a table that this process has not created. A difference there makes the node leave the table,
// unchanged, to the release that has filled it. A process creates at most one table in this way, so neither two releases
// nor an `index` that reads the clock can cause a loop of builds.
//
// While two releases run together, the other one may still write rows that have been compared: into a shared table, or by
// sending them to a mirror. So the end of a member starts another pass, which corrects the rows in place.
import { replayedAtOnce } from '../stored-states.ts'
import { findDifferences } from './row-comparison.ts'
import type { EntityIndex, EntityIndexDeps } from '../entity-index.ts'
import type { Difference } from './row-comparison.ts'

interface Pass {
  readonly remedy: 'rebuild' | 'correct'
  afterId: string
}

export class RowReview {
  readonly #index: EntityIndex
  readonly #deps: EntityIndexDeps
  /** The running pass, and at most one that follows it. */
  #passes: Pass[] = []

  constructor(index: EntityIndex, deps: EntityIndexDeps) {
    this.#index = index
    this.#deps = deps
  }

  get isDue(): boolean {
    return this.#passes.length > 0
  }

  /** Call when the node has chosen a table that existed before. */
  begin(): void {
    this.#passes = [{ remedy: 'rebuild', afterId: '' }]
  }

  memberEnded(): void {
    if (this.#index.definition.spec.indexVersion !== undefined) return
    this.#passes = [...this.#passes.slice(0, 1), { remedy: 'correct', afterId: '' }]
  }

  /** Compares one page. @returns a difference for which the node must leave the table */
  async advance(): Promise<Difference | undefined> {
    const [pass] = this.#passes
    if (pass === undefined) return undefined
    const [index, { pace, database }] = [this.#index, this.#deps]
    const count = pace.hasQueries ? database.policy.rowsBesideQueries : replayedAtOnce
    await pace.turn()
    const { rows, differences } = await index.withTable(async (table) => {
      const page = await table.comparedRowsAfter(pass.afterId, count)
      return { rows: page, differences: await findDifferences(this.#deps, index.definition, table, page) }
    })
    if (pass.remedy === 'rebuild' && differences.length > 0) {
      this.#passes = []
      return differences[0]
    }
    const wrong = differences.flatMap(({ row, computed }) => ('error' in computed ? [] : row))
    if (wrong.length > 0) {
      await index.recompute(wrong)
      index.forgetResults()
    }
    const lastId = rows[count - 1]?.id
    if (lastId === undefined) this.#passes = this.#passes.filter((other) => other !== pass)
    else pass.afterId = lastId
    // A correction writes no record, so no check reports it, whichever node has made it.
    if (pass.remedy === 'correct' && (wrong.length > 0 || lastId === undefined))
      this.#deps.dropCachedResults(index.definition.name)
    return undefined
  }
}
