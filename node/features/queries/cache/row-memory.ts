// The memory of a `RowCache`: at most one row for each entity, and the rows grouped by their values in some fields.
import { invariant } from '../../../../runtime/base/invariant.ts'
import { ownValue } from '../plan/plan-matcher.ts'
import { orderedCharactersMax } from '../plan/sort-key.ts'
import type { IndexFields } from '../../../../runtime/contracts/query.ts'

/** Estimated bytes of the index rows that a node keeps in memory for one entity type. Unused rows go first. */
export const cachedRowBytesMax = 16_777_216
const overheadBytes = { row: 300, group: 250 }

export interface Row {
  readonly path: string
  readonly key: string
  /** Numbered within its group. */
  readonly shard: number
  /** Never handed out. Both are null if the entity is not in the index. */
  readonly fields: IndexFields | null
  readonly data: Uint8Array | null
  /** Of the write that it is from; 0 if it was read from the table. */
  readonly stamp: number
  /** Whether a query has used it since the eviction last passed it. */
  isUsed: boolean
}

/** The values that a `Map` compares as the index does. Dates and long strings are not among them. */
export type GroupValue = string | number | bigint | boolean | null

/** The rows in memory that have one value in a field. */
export interface Group {
  readonly field: string
  readonly value: GroupValue
  readonly rows: Set<Row>
  /** Set while the table has no further rows with the value. See `ChangeFollower.afterRead`. */
  whole: { readonly precedesReportedWrites: () => boolean } | undefined
}

interface GroupedField {
  readonly groups: Map<GroupValue, Group>
  /** Whether a row has had a list in it. Comparing a field of lists with a value is an error. */
  hasLists: boolean
}

export class RowMemory {
  /** Invariant: an entity whose last write has a higher stamp has its row in memory. */
  forgottenStamp: number
  /** The highest stamp of an evicted row. */
  evictedStamp = 0
  readonly #rows = new Map<string, Row>()
  readonly #fields = new Map<string, GroupedField>()
  /** The oldest first. Such a group stays while it is empty, so it is evicted like a row. */
  readonly #wholeGroups = new Set<Group>()
  readonly #bytesMax: number
  #bytes = 0

  /** @param stamp that of the last write so far */
  constructor(stamp: number, bytesMax: number = cachedRowBytesMax) {
    this.forgottenStamp = stamp
    this.#bytesMax = bytesMax
  }

  get bytes(): number {
    return this.#bytes
  }

  get(path: string): Row | undefined {
    return this.#rows.get(path)
  }

  /** Undefined until `markWhole` has been called for the field. */
  grouped(field: string): Readonly<GroupedField> | undefined {
    return this.#fields.get(field)
  }

  /** Replaces the entity's row. Call `evict` afterwards. */
  put(row: Row): void {
    invariant((this.get(row.path)?.stamp ?? 0) <= row.stamp, 'A row replaced that of a later write')
    this.#remove(row.path)
    this.#rows.set(row.path, row)
    this.#bytes += bytesOf(row)
    for (const field of this.#fields.keys()) this.#join(row, field)
  }

  /** For a write whose fields are not known. The entity may have joined any group. */
  forget(path: string, stamp: number): void {
    this.#remove(path)
    this.forgottenStamp = Math.max(this.forgottenStamp, stamp)
    for (const group of this.#wholeGroups) this.#markPartial(group)
  }

  /** Declares that all rows with these values are in memory. */
  markWhole(field: string, values: readonly GroupValue[], whole: NonNullable<Group['whole']>): void {
    if (!this.#fields.has(field)) {
      this.#fields.set(field, { groups: new Map(), hasLists: false })
      for (const row of this.#rows.values()) this.#join(row, field)
    }
    for (const value of values) {
      const group = this.#groupOf(field, value)
      group.whole = whole
      this.#wholeGroups.add(group)
    }
  }

  /** Finding a map's first entry passes over its deleted ones, so one call frees a twentieth of the memory. */
  evict(bytesMax: number = this.#bytesMax): void {
    if (this.#bytes <= bytesMax) return
    for (const group of this.#wholeGroups) {
      if (this.#wholeGroups.size * overheadBytes.group <= bytesMax / 4) break
      this.#markPartial(group)
    }
    for (const row of this.#rows.values()) {
      if (this.#bytes <= 0.95 * bytesMax) break
      if (row.isUsed) {
        row.isUsed = false
        this.#rows.delete(row.path)
        this.#rows.set(row.path, row)
        continue
      }
      for (const group of this.#groupsOf(row)) this.#markPartial(group)
      this.#remove(row.path)
      this.evictedStamp = Math.max(this.evictedStamp, row.stamp)
      this.forgottenStamp = Math.max(this.forgottenStamp, row.stamp)
    }
  }

  #remove(path: string): void {
    const row = this.#rows.get(path)
    if (row === undefined) return
    this.#rows.delete(path)
    this.#bytes -= bytesOf(row)
    for (const group of this.#groupsOf(row)) {
      group.rows.delete(row)
      this.#dropIfUseless(group)
    }
  }

  #groupsOf({ fields }: Row): Group[] {
    const found: Group[] = []
    for (const [field, { groups }] of fields === null ? [] : this.#fields) {
      const value = groupValueOf(ownValue(fields ?? {}, field))
      const group = value === undefined ? undefined : groups.get(value)
      if (group !== undefined) found.push(group)
    }
    return found
  }

  #join(row: Row, field: string): void {
    if (row.fields === null) return
    const held = ownValue(row.fields, field)
    const value = groupValueOf(held)
    if (value !== undefined) this.#groupOf(field, value).rows.add(row)
    else if (Array.isArray(held) || held instanceof Set)
      (this.#fields.get(field) as GroupedField).hasLists = true
  }

  #groupOf(field: string, value: GroupValue): Group {
    const { groups } = this.#fields.get(field) as GroupedField
    const known = groups.get(value)
    if (known !== undefined) return known
    const group: Group = { field, value, rows: new Set(), whole: undefined }
    groups.set(value, group)
    this.#bytes += overheadBytes.group
    return group
  }

  #markPartial(group: Group): void {
    group.whole = undefined
    this.#wholeGroups.delete(group)
    this.#dropIfUseless(group)
  }

  #dropIfUseless({ field, value, rows, whole }: Group): void {
    if (rows.size === 0 && whole === undefined && this.#fields.get(field)?.groups.delete(value) === true)
      this.#bytes -= overheadBytes.group
  }
}

/** Undefined for a value that forms no group in memory. */
export function groupValueOf(value: unknown = null): GroupValue | undefined {
  if (typeof value === 'string') return value.length <= orderedCharactersMax ? value : undefined
  if (typeof value === 'number' || typeof value === 'bigint' || typeof value === 'boolean') return value
  return value === null ? null : undefined
}

/** Small objects take several times as much memory as their encoding. */
function bytesOf({ path, fields, data }: Row): number {
  const factor = fields !== null && Object.values(fields).some(hasObjects) ? 7 : 3
  return overheadBytes.row + path.length + factor * (data?.byteLength ?? 0)
}

function hasObjects(value: unknown): boolean {
  return Array.isArray(value) ? value.some(hasObjects) : typeof value === 'object' && value !== null
}
