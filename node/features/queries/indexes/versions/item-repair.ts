// Finds the rows whose items concurrent writers of releases before 0.6.0 have lost on a shared store.
//
// Text without words looks the same, so the search cannot go on until it finds nothing. It makes one pass, whose
// position the nodes share.
import { notesOf, saveNote } from '../index-catalog.ts'
import { isQueried } from '../index-table.ts'
import type { EntityIndex, EntityIndexDeps } from '../entity-index.ts'
import type { DirtyRow } from '../index-table.ts'

const checkedAtOnce = 2_000

export class ItemRepair {
  readonly #index: EntityIndex
  readonly #deps: EntityIndexDeps
  #isFinished = false

  constructor(index: EntityIndex, deps: EntityIndexDeps) {
    this.#index = index
    this.#deps = deps
  }

  get isDue(): boolean {
    return this.#deps.database.policy.repairsItems && !this.#isFinished
  }

  /** Repairs one page. */
  async advance(): Promise<void> {
    const { database } = this.#deps
    const isFinished = await this.#index.withTable(async ({ name, table, items }) => {
      const { finalRepairTo: afterId = '' } = await notesOf(database, name)
      if (afterId === null) return true
      const page = await database.all<DirtyRow & { lacks: boolean }>(
        `select id, wanted, digest is not null and stamp is distinct from (
          select i.seq from ${items} i where i.table_name = $1 and i.id = t.id and i.seq >= t.stamp order by i.seq limit 1
        ) as lacks from ${table} t where ${isQueried} and id > $2 order by id limit ${checkedAtOnce}`,
        [name, afterId],
      )
      await this.#index.recompute(page.filter(({ lacks }) => lacks))
      await saveNote(database, name, 'finalRepairTo', page[checkedAtOnce - 1]?.id ?? null)
      return page.length < checkedAtOnce
    })
    if (!isFinished) return
    this.#isFinished = true
    // A repair writes no record, so no check reports it, whichever node has made it.
    this.#deps.dropCachedResults(this.#index.definition.name)
  }
}
