// The index of one entity type: this release's table, and the previous release's table until the first is built.
import { EntityIndex } from '../entity-index.ts'
import {
  createCatalog,
  entriesOf,
  notesOf,
  openIndexTable,
  replaceSignature,
  retiredPrefix,
  saveNote,
} from '../index-catalog.ts'
import { IndexReader } from '../index-reader.ts'
import { indexRelease, propertyDigest } from '../index-signature.ts'
import { tablePrefix } from '../index-table.ts'
import { hasWords } from '../../plan/query-plan.ts'
import { ItemRepair } from './item-repair.ts'
import { lacking } from './mixed-releases.ts'
import { PreviousIndex } from './previous-index.ts'
import { RowReview } from './row-review.ts'
import { canAnswerMeanwhile, chooseTable, declarationOf } from './table-choice.ts'
import { cleanUpTables } from './table-cleanup.ts'
import { invariant } from '../../../../../runtime/base/invariant.ts'
import type { ActorDefinition } from '../../../../../runtime/definitions/definition.ts'
import type { EntityIndexDeps } from '../entity-index.ts'
import type { EntityWrite, WriteListener } from '../entity-write.ts'
import type { Matches } from '../index-reader.ts'
import type { IndexRelease } from '../index-signature.ts'
import type { IndexTable } from '../index-table.ts'
import type { Difference } from './row-comparison.ts'
import type { QueryPlan } from '../../plan/query-plan.ts'

const upkeepEveryMs = 60_000

export class TypeIndex implements WriteListener {
  readonly definition: ActorDefinition
  readonly own: IndexReader
  readonly repair: ItemRepair
  readonly review: RowReview
  readonly release: IndexRelease
  readonly #deps: EntityIndexDeps
  #previous: PreviousIndex | undefined = undefined
  /** Another release's table that has rows. */
  #other: IndexTable | undefined = undefined
  /** Of the own table, once it is chosen. */
  #signature: string | undefined = undefined
  /** Why the node has left tables, by their names. */
  readonly #differences = new Map<string, Difference>()
  #upkeepDueMs = 0

  constructor(definition: ActorDefinition, deps: EntityIndexDeps) {
    this.definition = definition
    this.#deps = deps
    this.release = indexRelease(definition)
    const index = new EntityIndex(definition, deps, {
      carries: definition.spec.carries ?? [],
      omitted: [],
      open: () => this.#open(),
      seed: () => (this.previous === undefined ? this.#other : undefined),
      predecessor: () => this.previous?.table,
    })
    this.own = new IndexReader(index, deps)
    this.repair = new ItemRepair(index, deps)
    this.review = new RowReview(index, deps)
  }

  /** Undefined unless it answers queries now. */
  get previous(): PreviousIndex | undefined {
    return this.own.index.isBuilt ? undefined : this.#previous
  }

  /** The tables that are kept current. */
  get indexes(): EntityIndex[] {
    const { previous, own } = this
    return previous === undefined ? [own.index] : [previous.reader.index, own.index]
  }

  /** Whether another release has indexed this type. Known once the table is open. */
  get hasOtherVersion(): boolean {
    return this.#other !== undefined
  }

  /** The table on which the queries of the previous release depend. */
  serving(): Promise<EntityIndex> {
    return this.own.index.withTable(() => Promise.resolve((this.previous?.reader ?? this.own).index))
  }

  /** See `IndexReader.read`. */
  async read(plan: QueryPlan, shards: readonly number[], isChecked: boolean): Promise<Matches> {
    if (hasWords(plan) && this.definition.spec.search === undefined)
      return { rows: [], total: 0, fields: [], backlog: lacking('words') }
    // The read opens the table again, and reports a failure that lasts.
    if (!this.own.index.isBuilt) await this.serving().catch(() => undefined)
    const { previous, own } = this
    const reader = previous?.canAnswer(plan) === true ? previous : own
    const read = (): Promise<Matches> => reader.read(plan, shards, isChecked)
    const waitsForBuild = reader === own && !own.index.isBuilt
    return Object.assign(await (waitsForBuild ? read() : this.#deps.pace.prefer(read)), {
      release: this.release,
    })
  }

  written(write: EntityWrite): void {
    this.own.unstored.written(write)
    this.#previous?.reader.unstored.written(write)
  }

  reset(): void {
    this.own.unstored.reset()
    this.#previous?.reader.unstored.reset()
  }

  /** Does one step of the work that no query waits for. Call once the table has caught up. @returns whether none is left for now */
  async upkeep(): Promise<boolean> {
    const { database, clock } = this.#deps
    if (this.own.index.isBuilt) this.#previous = undefined
    if (this.repair.isDue) await this.repair.advance()
    if (this.repair.isDue) return false
    if (this.review.isDue) {
      const difference = await this.review.advance()
      if (difference !== undefined) await this.#leaveTable(difference)
      return false
    }
    if (clock.now() < this.#upkeepDueMs) return true
    return await this.own.index.withTable(async (table) => {
      if (
        !(await cleanUpTables(database, { type: this.definition.name, own: table.name, nowMs: clock.wall() }))
      )
        return false
      if (database.policy.createsIndexesLater) await table.createIndexes()
      this.#upkeepDueMs = clock.now() + upkeepEveryMs
      return true
    })
  }

  async #leaveTable(difference: Difference): Promise<void> {
    const { index } = this.own
    this.#differences.set(await index.withTable(({ name }) => Promise.resolve(name)), difference)
    this.#signature = undefined
    await index.leaveTable()
    this.reset()
    this.#deps.dropCachedResults(this.definition.name)
  }

  async #open(): Promise<IndexTable> {
    const { definition } = this
    const {
      database,
      durability: { journal },
      clock,
      random,
    } = this.#deps
    await journal.refreshTip?.()
    const { tip } = journal
    await createCatalog(database)
    // An index that is ahead of its journal has seen records that are lost.
    for (const { name, position } of database.policy.mayOutliveRecords
      ? await entriesOf(database, definition.name)
      : [])
      if (position > journal.tip) await replaceSignature(database, name, retiredPrefix)
    const known = { signature: this.#signature, differences: this.#differences }
    const { signature, fields, own, other, previous, witnesses } = await chooseTable(
      this.#deps,
      definition,
      known,
    )
    const table = await openIndexTable(database, {
      type: definition.name,
      signature,
      name: `${tablePrefix}${Math.floor(random.next() * 2 ** 52).toString(36)}`,
      position: tip,
      nowMs: clock.wall(),
      fields,
      declaration: declarationOf(definition),
    })
    invariant(table.name !== previous?.table.name, "Another release's table was rebuilt in place")
    if ((await notesOf(database, table.name)).properties === undefined)
      await saveNote(database, table.name, 'properties', propertyDigest(definition))
    if (witnesses[0] !== undefined) {
      // With these rows, a node of the other release sees at its start that the table is not for it.
      await this.own.index.putFirst(table, witnesses)
      await saveNote(
        database,
        table.name,
        'witnesses',
        witnesses.map(({ id }) => id),
      )
      this.#deps.warn(
        `Rebuilding the index of "${definition.name}": its code now computes another row for "${witnesses[0].id}"`,
      )
    }
    if (definition.spec.indexVersion === undefined && this.#signature === undefined && own !== undefined)
      this.review.begin()
    this.#signature = signature
    this.#other = other
    this.#previous =
      previous !== undefined && canAnswerMeanwhile(database, previous)
        ? await PreviousIndex.open(definition, this.#deps, previous, table.name)
        : undefined
    return table
  }
}
