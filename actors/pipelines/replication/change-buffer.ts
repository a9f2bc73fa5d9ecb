// Reads a batch of transactions from a slot and reduces it to its net effect, for replicas and for the connector.
import { sendsKey } from '../connectors/postgres/pgoutput.ts'
import { waitUntilVisible } from '../connectors/postgres/session.ts'
import { nameList } from '../data/columns.ts'
import { hasSameText } from './evolution.ts'
import { jsonRows, keyPlacesOf } from './source-tables.ts'
import type { Client } from 'pg'
import type { Message, SlotReader, Tuple } from '../connectors/postgres/pgoutput.ts'
import type { TextRow } from '../data/columns.ts'
import type { Layout } from './evolution.ts'
import type { SourceTable } from './source-tables.ts'
import type { TableChanges } from './target.ts'

/** Bytes of changes that a replica collects in memory before it writes them. */
export const replicaBatchBytesMax: number = 16 * 1024 * 1024
/** The values that a change lacks are the large ones, so few of them are held at once. */
const completedRows = 200

export interface Followed {
  readonly table: SourceTable
  readonly layout: Layout
  /** The consumer has the transactions that committed before this position. */
  readonly from: bigint
}

interface Entry {
  readonly row: Tuple
  /** Copies of the row to add or, if negative, to remove. */
  readonly count: number
}

interface Pending extends Followed {
  readonly keyPlaces: readonly number[]
  /** The place of each column in a message, or -1. */
  places?: readonly number[] | undefined
  isTruncated: boolean
  isAltered: boolean
  readonly rows: Map<string, Entry>
}

export class ChangeBuffer {
  readonly #reader: SlotReader
  readonly #pending = new Map<number, Pending>()
  readonly #partialTransactions = new Set<number>()
  #transaction = { xid: 0, commitLsn: 0n }
  #previous: Message | undefined
  #bytes = 0
  count = 0
  /** The buffer was emptied before the end of the batch, so a key can occur in several results. */
  wasFull = false
  /** The first transaction after the batch, if that has ended early. */
  next: { readonly commitLsn: bigint; readonly commitMs: number } | undefined

  constructor(reader: SlotReader, tables: readonly Followed[]) {
    this.#reader = reader
    for (const each of tables) {
      const empty = { isTruncated: false, isAltered: false, rows: new Map() }
      this.#pending.set(each.table.id, { ...each, ...empty, keyPlaces: keyPlacesOf(each.table) })
    }
  }

  /**
   * Yields the changes that committed before `until`, or before the first transaction at which `isEnough`. A table is
   * `altered`, and needs a new copy, if a change had unknown columns or partitions, or another replica identity.
   */
  async *read(
    source: Client,
    until: bigint,
    isEnough: () => boolean,
  ): AsyncGenerator<[SourceTable, TableChanges | 'altered']> {
    for (const batch = { isOver: false }; !batch.isOver;) {
      await this.#reader.readUntil((message) => {
        if (message.tag === 'begin' && (message.commitLsn >= until || isEnough())) {
          if (message.commitLsn < until) this.next = message
          return (batch.isOver = true)
        }
        if (this.#bytes > replicaBatchBytesMax) return (this.wasFull = true)
        this.#add(message)
        this.#previous = message
        return false
      })
      await waitUntilVisible(source, [...this.#partialTransactions])
      this.#partialTransactions.clear()
      this.#bytes = 0
      for (const pending of this.#pending.values()) {
        if (pending.isAltered) yield [pending.table, 'altered']
        else for await (const changes of drain(source, pending)) yield [pending.table, changes]
      }
    }
  }

  #wanted(id: number): Pending | undefined {
    const pending = this.#pending.get(id)
    return pending !== undefined && this.#transaction.commitLsn >= pending.from ? pending : undefined
  }

  #add(message: Message): void {
    if (message.tag === 'begin') this.#transaction = message
    else if (message.tag === 'relation') {
      this.#reader.relations.set(message.id, message.columns)
      const pending = this.#pending.get(message.id)
      if (pending !== undefined) pending.places = undefined
    } else if (message.tag === 'truncate') {
      for (const pending of message.ids.flatMap((id) => this.#wanted(id) ?? [])) {
        pending.isTruncated = true
        pending.rows.clear()
        this.count++
      }
    } else if (message.tag === 'row') {
      const pending = this.#wanted(message.id)
      if (pending !== undefined) this.#addRow(pending, message)
    }
  }

  #addRow(pending: Pending, message: Extract<Message, { tag: 'row' }>): void {
    const { table, layout, keyPlaces, rows } = pending
    // A partition is described directly before its first change, which has the id of the whole table.
    const part = this.#previous
    if (part?.tag === 'relation' && part.id !== table.id)
      pending.isAltered ||= !(part.id in table.shape.storage) || !sendsKey(part.columns, table.key)
    const places = (pending.places ??= this.#placesOf(pending))
    const ordered = (tuple: Tuple | undefined): Tuple | undefined =>
      tuple && places.map((place, index) => (place < 0 ? layout.columns[index]?.fill : tuple[place]))
    const old = ordered(message.old)
    const row = ordered(message.new)
    function put(tuple: Tuple, count: number): void {
      const key = keyOf(tuple, keyPlaces)
      rows.set(key, { row: tuple, count: keyPlaces.length > 0 ? count : count + (rows.get(key)?.count ?? 0) })
    }
    if (row?.includes(undefined) === true) {
      // An unchanged TOAST value is never null, so a null in the old row is a value that was not sent.
      for (const [index, value] of row.entries())
        if (value === undefined) row[index] = old?.[index] ?? undefined
      if (row.includes(undefined)) this.#partialTransactions.add(this.#transaction.xid)
    }
    if (old !== undefined) put(old, -1)
    if (row !== undefined) put(row, 1)
    this.#bytes += message.bytes + 100
    this.count++
  }

  #placesOf(pending: Pending): number[] {
    const { table, layout, keyPlaces } = pending
    const sent = this.#reader.relations.get(table.id) ?? []
    const names = new Map(layout.names)
    const numbers = sent.map(({ name }) => names.get(name) ?? NaN)
    const places = table.columns.map(({ number }) => numbers.indexOf(number))
    const isUsable = table.columns.every(({ typeId, isGenerated }, index) => {
      const column = sent[places[index] ?? -1]
      if (column === undefined) return isGenerated || layout.columns[index]?.fill !== undefined
      const identifies = keyPlaces.length === 0 || keyPlaces.includes(index)
      return hasSameText(column.typeId, typeId) && (column.isKey || !identifies)
    })
    pending.isAltered ||= !isUsable || !numbers.every((number, index) => number > (numbers[index - 1] ?? 0))
    return places
  }
}

function keyOf(row: Tuple, places: readonly number[]): string {
  if (places.length === 1) return row[places[0] ?? 0] ?? ''
  return JSON.stringify(places.length === 0 ? row : places.map((place) => row[place]))
}

/**
 * Generated and unchanged TOAST values are read from `source`. If their row has changed or disappeared since, a later
 * message says so.
 */
async function* drain(source: Client, pending: Pending): AsyncGenerator<TableChanges> {
  const { table, keyPlaces, rows, isTruncated } = pending
  const [deletes, upserts, partial]: [TextRow[], TextRow[], Tuple[]] = [[], [], []]
  for (const { row, count } of rows.values()) {
    const list = count < 0 ? deletes : row.includes(undefined) ? partial : upserts
    for (let copies = Math.abs(count); copies > 0; copies--) list.push(row)
  }
  rows.clear()
  pending.isTruncated = false
  async function complete(some: readonly Tuple[]): Promise<TextRow[]> {
    if (some.length === 0) return []
    const keys = jsonRows(keyPlaces.map((place) => table.columns[place]?.type ?? ''))
    const found = await source.query<TextRow>({
      text: `SELECT ${nameList(table.columns)} FROM ${table.from} WHERE (${nameList(table.key)}) IN ${keys}`,
      values: [JSON.stringify(some.map((row) => keyPlaces.map((place) => row[place])))],
      rowMode: 'array',
      types: { getTypeParser: () => String },
    })
    const current = new Map(found.rows.map((row) => [keyOf(row, keyPlaces), row]))
    return some.flatMap((row) => {
      const whole = current.get(keyOf(row, keyPlaces))
      return whole ? [row.map((value, index) => (value === undefined ? (whole[index] ?? null) : value))] : []
    })
  }
  upserts.push(...(await complete(partial.splice(0, completedRows))))
  if (isTruncated || deletes.length + upserts.length > 0) yield { isTruncated, deletes, upserts }
  while (partial.length > 0)
    yield { isTruncated: false, deletes: [], upserts: await complete(partial.splice(0, completedRows)) }
}
