// Fills a stopped node's journal and index with copies of one real customer, which is far cheaper than asking each.
import type { JournalRecord } from '../../runtime/contracts/journal.ts'
import { join } from 'node:path'
import { DatabaseSync } from 'node:sqlite'
import { shardOf } from '../../runtime/cluster/placement/shard-of.ts'
import { sortKey } from '../../node/features/queries/plan/sort-key.ts'
import { encodeFields } from '../../node/features/queries/indexes/row-data.ts'
import { BodyCodec } from '../../node/journal/commit-codec.ts'
import { openSystemJournal } from '../../node/journal/system-journal.ts'
import { SystemClock } from '../../node/platform/system/system-clock.ts'
import { appendTo } from '../../runtime/durable/stream-writes.ts'

const writtenAtOnce = 2_000
export const templatePath = 'customer/template'

/** Keys are spread like random ids, so that neighbours in time are not neighbours in an index. */
export function keyOf(number: number): string {
  return (Math.imul(number + 1, 2_654_435_761) >>> 0).toString(16).padStart(8, '0')
}

export function stateOf(
  number: number,
): Record<'email' | 'name' | 'plan' | 'city', string> & { balance: number } {
  const plan = ['free', 'team', 'pro'][number % 3] ?? ''
  return {
    email: `${keyOf(number)}@example.com`,
    name: `Customer ${number}`,
    plan,
    balance: 0,
    city: `City ${number % 500}`,
  }
}

export interface Template {
  readonly record: JournalRecord
  readonly wakeMs: number | undefined
}

const codec = new BodyCodec(() => {
  throw new Error('A customer has no refs')
})

export async function readTemplate(folder: string, name: string): Promise<Template> {
  const journal = await openSystemJournal(folder, { name, clock: new SystemClock() })
  const { seq = 0, wakeMs } = (await journal.head(templatePath)) ?? {}
  const [record] = await journal.read(templatePath, seq, 1)
  await journal.close()
  if (record?.kind !== 'whole') throw new Error(`"${templatePath}" has no whole record`)
  return { record, wakeMs }
}

/** @param numbers the customers that this node stores */
export async function cloneCustomers(
  folder: string,
  name: string,
  { record: template, wakeMs }: Template,
  numbers: readonly number[],
): Promise<void> {
  await using cleanup = new AsyncDisposableStack()
  const journal = cleanup.adopt(await openSystemJournal(folder, { name, clock: new SystemClock() }), (open) =>
    open.close(),
  )
  const commit = codec.decode(template.body)
  const write = async (number: number): Promise<void> => {
    const id = `customer/${keyOf(number)}`
    const { epoch } = await journal.recover(id, 1, () => {})
    const body = codec.encode({ ...commit, state: { version: 1, data: stateOf(number) } }, id)
    await appendTo(journal, {
      id,
      epoch,
      seq: 1,
      kind: 'whole',
      atMs: template.atMs,
      tags: template.tags,
      body,
      wakeMs,
    })
    journal.release(id, epoch)
  }
  for (let from = 0; from < numbers.length; from += writtenAtOnce)
    await Promise.all(numbers.slice(from, from + writtenAtOnce).map(write))
  cloneRows(join(folder, 'queries.sqlite'), numbers, journal.tip)
}

/** The workload `restore` measures the real build of this table. */
function cloneRows(file: string, numbers: readonly number[], tip: number): void {
  using database = new DatabaseSync(file)
  const table = String(
    database.prepare("select name from query_tables where type = 'customer'").get()?.['name'],
  )
  const places = database
    .prepare('select name from query_fields where table_name = ? order by place')
    .all(table)
  const names = places.map(({ name }) => name as keyof ReturnType<typeof stateOf>)
  const indexes = database
    .prepare("select name, sql from sqlite_schema where tbl_name = ? and sql like 'create index%'")
    .all(table)
  database.exec('pragma journal_mode = delete; pragma cache_size = -1000000; begin')
  for (const { name } of indexes) database.exec(`drop index ${String(name)}`)
  const insert = database.prepare(
    `insert into ${table} (id, shard, seq, stamp, data, f0, f1, f2) values (?, ?, 1, 1, ?, ?, ?, ?)`,
  )
  for (const number of numbers) {
    const [id, state] = [`customer/${keyOf(number)}`, stateOf(number)]
    const fields = Object.fromEntries(names.map((name) => [name, state[name]]))
    insert.run(id, shardOf(id), encodeFields(codec, id, fields), ...names.map((name) => sortKey(state[name])))
  }
  for (const { sql } of indexes) database.exec(String(sql))
  database.exec(`update query_tables set position = ${tip}; commit; pragma optimize = 0x10012`)
}
