// Fills a new table: lists the stored entities as dirty rows, and then hands those out in path order, in which neighbours
// share their pages in the table and in the journal's index. Both positions are stored, so a build resumes after a crash,
// and the nodes of a shared store divide it among themselves.
import { notesOf, saveNote } from '../index-catalog.ts'
import { keyOf, replayedAtOnce } from '../stored-states.ts'
import type { ActorDefinition } from '../../../../../runtime/definitions/definition.ts'
import type { IndexStore } from '../stored-states.ts'
import type { BuildPace } from './build-pace.ts'
import type { DirtyRow, IndexTable } from '../index-table.ts'

const listedAtOnce = { alone: 2_000, besideQueries: 200 }
/** A smaller table has good plans with the statistics from the middle of its build. */
const analyzedRowsLeast = 2_000

/** In `finishing`, the search for dirty rows takes the last batch, and any batch that a crashed node had taken. */
export type BuildPhase = 'listing' | 'computing' | 'finishing' | 'built'

interface TableBuildDeps extends IndexStore {
  readonly pace: BuildPace
}

export class TableBuild {
  readonly #deps: TableBuildDeps
  readonly #definition: ActorDefinition
  readonly #table: IndexTable
  #phase: BuildPhase = 'listing'
  #takenRows = 0

  constructor(deps: TableBuildDeps, definition: ActorDefinition, table: IndexTable) {
    this.#deps = deps
    this.#definition = definition
    this.#table = table
  }

  get phase(): BuildPhase {
    return this.#phase
  }

  async resume(): Promise<void> {
    if ((await this.#table.progress()).listed !== null) return
    const { builtMs, builtTo = null } = await notesOf(this.#deps.database, this.#table.name)
    if (builtMs !== undefined) this.#phase = 'built'
    else this.#phase = builtTo === null ? 'finishing' : 'computing'
  }

  /**
   * Lists one page.
   * @param seed supplies outdated rows for the queries that accept those
   * @returns whether all entities that were stored before the table existed are marked
   */
  async list(seed: IndexTable | undefined): Promise<boolean> {
    if (this.#phase !== 'listing') return true
    const [table, definition] = [this.#table, this.#definition]
    const { listed } = await table.progress()
    if (listed !== null) {
      const { pace } = this.#deps
      const count = listedAtOnce[pace.hasQueries ? 'besideQueries' : 'alone']
      await pace.turn()
      const heads = await this.#deps.durability.journal.heads(listed, count + 1)
      const own = heads.filter(({ id }) => id.startsWith(`${definition.name}/`))
      const lastId = own.at(-1)?.id ?? listed
      if (seed !== undefined) await table.seedFrom(seed, listed, lastId)
      await table.mark(
        own.filter(({ id }) => keyOf(definition, id) !== undefined).map(({ id, seq }) => [id, seq, 1]),
      )
      const hasMore = own.length > count
      if (!hasMore) await saveNote(this.#deps.database, table.name, 'builtTo', '')
      await table.saveListed(listed, hasMore ? lastId : null)
      if (hasMore) return false
    }
    this.#phase = 'computing'
    return true
  }

  /** The next rows to compute; undefined if less than a batch is left. */
  async take(): Promise<DirtyRow[] | undefined> {
    if (this.#phase !== 'computing') return undefined
    const { database } = this.#deps
    const { builtTo = null } = await notesOf(database, this.#table.name)
    const rows = builtTo === null ? [] : await this.#table.rowsAfter(builtTo, replayedAtOnce)
    const lastId = rows[replayedAtOnce - 1]?.id ?? null
    await saveNote(database, this.#table.name, 'builtTo', lastId)
    this.#takenRows += rows.length
    if (lastId !== null) return rows.filter(({ dirty }) => dirty > 0)
    this.#phase = 'finishing'
    if (this.#takenRows >= analyzedRowsLeast) await database.analyze?.(this.#table.name)
    return undefined
  }

  /** Works through a batch so that no query waits for all of it. */
  async inSteps(
    batch: readonly DirtyRow[],
    compute: (rows: readonly DirtyRow[]) => Promise<void>,
  ): Promise<void> {
    const { pace, database } = this.#deps
    if (!pace.hasQueries) return await compute(batch)
    const count = database.policy.rowsBesideQueries
    for (let from = 0; from < batch.length; from += count) {
      await pace.turn()
      await compute(batch.slice(from, from + count))
    }
    await database.checkpoint?.()
  }

  /**
   * Call when no row of any shard is due.
   * @param predecessor keeps answering as long as it has an entity for which this release's code fails
   */
  async finish(nowMs: number, predecessor: IndexTable | undefined): Promise<void> {
    if (this.#phase !== 'finishing') return
    if (predecessor !== undefined && (await this.#table.lacksRowOf(predecessor))) return
    await saveNote(this.#deps.database, this.#table.name, 'builtMs', nowMs)
    this.#phase = 'built'
  }
}
