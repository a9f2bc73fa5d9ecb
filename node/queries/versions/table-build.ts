// Fills a new table: lists the stored entities as dirty rows, and then hands those out in path order, in which neighbours
// share their pages in the table and in the journal's index. Both positions are stored, so a build resumes after a crash,
// and the nodes of a shared store divide it among themselves.
import { notesOf, saveNote } from '../index-catalog.ts'
import { keyOf, replayedAtOnce } from '../stored-states.ts'
import type { ActorDefinition } from '../../../runtime/definition.ts'
import type { IndexStore } from '../stored-states.ts'
import type { DirtyRow, IndexTable } from '../index-table.ts'

const listedAtOnce = 2_000
/** A smaller table has good plans without statistics. */
const analyzedRowsLeast = 2_000

/** In `finishing`, the search for dirty rows takes the last batch, and any batch that a crashed node had taken. */
export type BuildPhase = 'listing' | 'computing' | 'finishing' | 'built'

export class TableBuild {
  readonly #deps: IndexStore
  readonly #definition: ActorDefinition
  readonly #table: IndexTable
  #phase: BuildPhase = 'listing'
  #takenRows = 0

  constructor(deps: IndexStore, definition: ActorDefinition, table: IndexTable) {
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
      const heads = await this.#deps.durability.journal.heads(listed, listedAtOnce + 1)
      const own = heads.filter(({ id }) => id.startsWith(`${definition.name}/`))
      const lastId = own.at(-1)?.id ?? listed
      if (seed !== undefined) await table.seedFrom(seed, listed, lastId)
      await table.mark(
        own.filter(({ id }) => keyOf(definition, id) !== undefined).map(({ id, seq }) => [id, seq, 1]),
      )
      const hasMore = own.length > listedAtOnce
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
    if (this.#takenRows >= analyzedRowsLeast) await database.analyze?.([this.#table.name, 'query_items'])
    return undefined
  }

  /** Call when no row of any shard is due. */
  async finish(nowMs: number): Promise<void> {
    if (this.#phase !== 'finishing') return
    await saveNote(this.#deps.database, this.#table.name, 'builtMs', nowMs)
    this.#phase = 'built'
  }
}
