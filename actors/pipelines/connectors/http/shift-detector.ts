// Notices that records moved between pages while a listing was read. When a record moves from a page that was read to
// a later one, another record moves the opposite way and is skipped.
import { hash } from 'node:crypto'
import { isRecord, valueAt } from '../../data/json.ts'

const idFields = ['id', 'Id', 'ID', '_id', 'uuid', 'node.id']

/** What a source remembers about repeated ids, because in some listings they are normal. */
export interface Repeats {
  /** A hash of the first two records that had one id. An edit does not produce the same pair twice. */
  readonly firstPair?: string | undefined
  readonly hasSharedIds?: boolean
}

interface Seen {
  readonly digest: string
  readonly row: number
}

const digestOf = (value: unknown): string => hash('sha1', JSON.stringify(value), 'base64')

export class ShiftDetector {
  /** The positions, among the returned records, of those that came again. */
  readonly outdatedRows: number[] = []
  readonly #key: readonly string[] | undefined
  readonly #earlierPair: string | undefined
  readonly #defersEqual: boolean
  readonly #seen = new Map<string, Seen>()
  #firstPair: string | undefined
  #hasSharedIds: boolean
  #hasChangedTotal = false
  #hasDeferred = false
  #rows = 0
  #last: { readonly total: number; readonly size: number } | undefined

  /**
   * Equal records on two pages are either one record that moved, or two records. With `defersEqual`, the second is left
   * out until the next reading finds it again.
   */
  constructor(key: readonly string[] | undefined, earlier: Repeats = {}, defersEqual = false) {
    this.#defersEqual = defersEqual
    this.#key = key
    this.#earlierPair = earlier.firstPair
    this.#hasSharedIds = earlier.hasSharedIds === true
  }

  /** Undefined if nothing suggests a skipped record. */
  get evidence(): string | undefined {
    if (this.#hasChangedTotal) return 'its total changed'
    const isNew = this.#firstPair !== undefined && this.#firstPair !== this.#earlierPair
    return this.#hasDeferred || (isNew && !this.#hasSharedIds) ? 'an id came twice' : undefined
  }

  /** For the detector of the next run. */
  get repeats(): Repeats | undefined {
    if (this.#hasSharedIds && this.#earlierPair !== undefined)
      return { firstPair: this.#earlierPair, hasSharedIds: true }
    return this.#firstPair === undefined ? undefined : { firstPair: this.#firstPair }
  }

  /** Returns the page without the deferred records. */
  add(records: readonly unknown[], total: number | undefined): unknown[] {
    const ids = records.map((record) => this.#idOf(record))
    const known = ids.filter((id) => id !== undefined)
    this.#hasSharedIds ||= new Set(known).size < known.length
    this.#compareTotal(total, records.length)
    const kept = []
    for (const [index, record] of records.entries()) {
      const id = ids[index]
      if (id !== undefined && !this.#hasSharedIds && !this.#remember(id, digestOf(record))) continue
      kept.push(record)
      this.#rows++
    }
    return kept
  }

  /** Returns false for a record that is deferred. */
  #remember(id: string, digest: string): boolean {
    const before = this.#seen.get(id)
    if (before !== undefined) {
      const pair = digestOf([before, digest])
      this.#firstPair ??= pair
      this.#hasSharedIds ||= pair === this.#earlierPair
      if (this.#defersEqual && !this.#hasSharedIds && before.digest === digest) {
        this.#hasDeferred = true
        return false
      }
      this.outdatedRows.push(before.row)
    }
    this.#seen.set(id, { digest, row: this.#rows })
    return true
  }

  #compareTotal(total: number | undefined, size: number): void {
    const last = this.#last
    // Some APIs count the records of the page, or the records that remain.
    this.#last = total === undefined || total <= size ? undefined : { total, size }
    if (last === undefined || !total || total === last.total - last.size) return
    // A new record on an earlier page repeats an id, and one on a later page skips nothing.
    const hasIds = this.#seen.size > 0 && !this.#hasSharedIds
    this.#hasChangedTotal ||= hasIds ? total < last.total : total !== last.total
  }

  #idOf(record: unknown): string | undefined {
    if (!isRecord(record)) return undefined
    const at = (path: string): unknown => valueAt(record, path) ?? null
    const values = this.#key?.map(at) ?? [at(idFields.find((path) => at(path) !== null) ?? 'id')]
    return values.includes(null) ? undefined : JSON.stringify(values)
  }
}
