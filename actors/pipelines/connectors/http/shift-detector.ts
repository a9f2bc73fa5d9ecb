// Notices that records moved between pages while a listing was read. When a record moves from a page that was read to
// a later one, another record moves the opposite way and is skipped.
import { hash } from 'node:crypto'
import { isRecord, valueAt } from '../../data/json.ts'
import { SeenRecords } from './seen-records.ts'
import type { Batch, Listing } from './listing.ts'

const idFields = ['id', 'Id', 'ID', '_id', 'uuid', 'node.id']
/** Such as `OrderID`, `ticket_id` or `key`. */
const idLikeName = /(^|[_-])(id|gid|sid|guid|uuid|key|number)$|(Id|ID|Guid|Key|Number)$/

/** What a source remembers about repeated ids and a rising total, because in some listings they are normal. */
export interface Repeats {
  /** A hash of the first two records that had one id. An edit does not produce the same pair twice. */
  readonly firstPair?: string | undefined
  readonly hasSharedIds?: boolean
  /** The total rose during the reading. */
  readonly hasGrown?: boolean
}

interface DetectorOptions {
  readonly key?: readonly string[] | undefined
  /** Identifies the records that have no other id. */
  readonly fallbackKey?: readonly string[] | undefined
  /**
   * Equal records on two pages are either one record that moved, or two records. With this option, the second is left
   * out until the next reading finds it again.
   */
  readonly defersEqual?: boolean
}

const digestOf = (value: unknown): string => hash('sha1', JSON.stringify(value), 'base64')

/** The first field that is named like an id and differs in all records. A wrong choice loses no record. */
function likelyIdField(records: readonly unknown[]): string | undefined {
  const [first] = records
  const isUnique = (name: string): boolean =>
    new Set(records.map((record) => JSON.stringify(valueAt(record, name)))).size === records.length
  return Object.keys(isRecord(first) ? first : {}).find((name) => idLikeName.test(name) && isUnique(name))
}

/** Whether two pages differ only in a number or offset. A token may be valid once, or advance with each request. */
function differInPosition(earlier: URL, later: URL): boolean {
  const changed = [...later.searchParams].filter(([name, value]) => !earlier.searchParams.has(name, value))
  return changed.length > 0 && changed.every(([, value]) => /^\d+$/.test(value))
}

export class ShiftDetector {
  /** The positions, among the returned records, of those that came again. */
  readonly outdatedRows: number[] = []
  readonly #key: readonly string[] | undefined
  readonly #fallbackKey: readonly string[] | undefined
  readonly #earlierPair: string | undefined
  readonly #seen = new SeenRecords()
  #defersEqual: boolean
  #idFields: readonly string[] = idFields
  #idField: string | undefined
  #firstPair: string | undefined
  #hasSharedIds: boolean
  #hasGrown = false
  #hasShrunk = false
  #hasEditedRecord = false
  #hasDeferred = false
  #rows = 0
  #last: { readonly total: number; readonly size: number } | undefined

  constructor(earlier: Repeats = {}, options: DetectorOptions = {}) {
    const { key, fallbackKey, defersEqual = false } = options
    this.#fallbackKey = fallbackKey
    this.#defersEqual = defersEqual
    this.#key = key
    this.#earlierPair = earlier.firstPair
    this.#hasSharedIds = earlier.hasSharedIds === true
  }

  /** Undefined if nothing suggests a skipped record. */
  get evidence(): string | undefined {
    if (this.#hasGrown || this.#hasShrunk) return 'its total changed'
    const isNew = this.#firstPair !== undefined && this.#firstPair !== this.#earlierPair
    return this.#hasDeferred || (isNew && !this.#hasSharedIds) ? 'an id came twice' : undefined
  }

  /** New records explain all the evidence. They skip nothing themselves, but they can hide a deletion that does. */
  get hasOnlyGrown(): boolean {
    return this.#hasGrown && !this.#hasShrunk && (this.#hasSharedIds || !this.#hasEditedRecord)
  }

  /** For the detector of the next run. */
  get repeats(): Repeats | undefined {
    const growth = this.#hasGrown ? { hasGrown: true } : undefined
    if (this.#hasSharedIds && this.#earlierPair !== undefined)
      return { firstPair: this.#earlierPair, hasSharedIds: true, ...growth }
    return this.#firstPair === undefined ? growth : { firstPair: this.#firstPair, ...growth }
  }

  /** The field that has identified the first record, if no key was given. */
  get idField(): string | undefined {
    return this.#idField
  }

  get defersEqual(): boolean {
    return this.#defersEqual
  }

  /** Without ids, an edit that keeps the total cannot be noticed. */
  get lacksIds(): boolean {
    return this.#seen.size === 0 && !this.#hasSharedIds
  }

  /** Whether a record came again unchanged, and was left out. */
  get hasDeferred(): boolean {
    return this.#hasDeferred
  }

  /** What stays the same when a record is edited, if it has an id. */
  identityOf(record: unknown): unknown {
    return this.#idOf(record) ?? [record]
  }

  /** Call it before `add`. If a repeated record is no longer on its earlier page, it has moved and is no second record. */
  async checkForMove({ url, records }: Batch, listing: Pick<Listing, 'reread'>): Promise<void> {
    if (this.#defersEqual || this.#hasSharedIds) return
    for (const record of records) {
      const id = this.#idOf(record)
      const before = id === undefined ? undefined : this.#seen.get(id)
      if (before === undefined || before.digest !== digestOf(record)) continue
      const current = differInPosition(before.page, url) ? await listing.reread(before.page) : undefined
      this.#defersEqual = current?.every((other) => this.#idOf(other) !== id) ?? false
      return
    }
  }

  /** Returns the page without the deferred records. */
  add({ url, records, total }: Batch): unknown[] {
    if (this.#rows === 0) this.#idFields = idFields.concat(likelyIdField(records) ?? [])
    const ids = records.map((record) => this.#idOf(record))
    const known = ids.filter((id) => id !== undefined)
    this.#hasSharedIds ||= new Set(known).size < known.length
    this.#compareTotal(total, records.length)
    const kept = []
    for (const [index, record] of records.entries()) {
      const id = ids[index]
      if (id !== undefined && !this.#hasSharedIds && !this.#remember(id, digestOf(record), url)) continue
      kept.push(record)
      this.#rows++
    }
    return kept
  }

  /** Returns false for a record that is deferred. */
  #remember(id: string, digest: string, page: URL): boolean {
    const before = this.#seen.get(id)
    if (before !== undefined) {
      const pair = digestOf([before.digest, before.row, digest])
      this.#firstPair ??= pair
      this.#hasSharedIds ||= pair === this.#earlierPair
      this.#hasEditedRecord ||= before.digest !== digest
      if (this.#defersEqual && !this.#hasSharedIds && before.digest === digest) {
        this.#hasDeferred = true
        return false
      }
      this.outdatedRows.push(before.row)
    }
    this.#seen.set(id, { digest, row: this.#rows, page })
    return true
  }

  #compareTotal(total: number | undefined, size: number): void {
    const last = this.#last
    // Some APIs count the records of the page, or the records that remain.
    this.#last = total === undefined || total <= size ? undefined : { total, size }
    if (last === undefined || !total || total === last.total - last.size) return
    // New records can hide a deletion. Finding that out takes a second reading of a listing that only grows.
    this.#hasGrown ||= total > last.total
    this.#hasShrunk ||= total < last.total
  }

  #idOf(record: unknown): string | undefined {
    if (!isRecord(record)) return undefined
    const at = (path: string): unknown => valueAt(record, path) ?? null
    const field = this.#idFields.find((path) => at(path) !== null)
    if (this.#key === undefined) this.#idField ??= field
    const key = this.#key ?? (field === undefined ? this.#fallbackKey : [field])
    const values = key?.map(at) ?? [null]
    return values.includes(null) ? undefined : JSON.stringify(values)
  }
}
