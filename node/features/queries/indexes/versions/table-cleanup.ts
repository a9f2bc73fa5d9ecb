// Removes the tables of other versions of an index in small steps, once a rollback is unlikely to need them.
import { entriesOf, notesOf, replaceSignature, retiredPrefix } from '../index-catalog.ts'
import type { IndexDatabase } from '../index-database.ts'

const keptMs = 86_400_000
const deletedAtOnce = 2_000

/** @param own the table in use @returns whether nothing more can be done now */
export async function cleanUpTables(
  database: IndexDatabase,
  { type, own, nowMs }: { readonly type: string; readonly own: string; readonly nowMs: number },
): Promise<boolean> {
  const others = (await entriesOf(database, type)).filter(({ name }) => name !== own)
  if (others.length === 0) return true
  const retired = others.find(({ signature }) => signature.startsWith(retiredPrefix))
  if (retired !== undefined) return (await removeSome(database, retired.name)) === 'blocked'
  const { builtMs } = await notesOf(database, own)
  if (builtMs === undefined) return true
  const unused = others.filter(
    ({ usedMs }, index) =>
      nowMs - Math.max(usedMs, builtMs) > keptMs || (index > 0 && !database.policy.servesOtherReleases),
  )
  for (const { name } of unused) await replaceSignature(database, name, retiredPrefix)
  return unused.length === 0
}

async function removeSome(database: IndexDatabase, name: string): Promise<'progressed' | 'blocked'> {
  const { prefix } = database
  if (await database.hasTable(name)) {
    if (database.policy.emptiesBeforeDrop && (await deleteSome(database, name, 'true'))) return 'progressed'
    if (!(await database.dropTable(name))) return 'blocked'
  }
  if (await deleteSome(database, 'query_items', `table_name = '${name}'`)) return 'progressed'
  for (const table of ['query_fields', 'query_notes'])
    await database.all(`delete from ${prefix}${table} where table_name = $1`, [name])
  await database.all(`delete from ${prefix}query_tables where name = $1`, [name])
  return 'progressed'
}

/** @returns whether there were any rows */
async function deleteSome(database: IndexDatabase, table: string, condition: string): Promise<boolean> {
  const rows = `from ${database.prefix}${table} where ${condition}`
  const sql = `select max(id) as id from (select id ${rows} order by id limit ${deletedAtOnce}) page`
  const lastId = (await database.all<{ id: string | null }>(sql))[0]?.id ?? null
  if (lastId !== null) await database.all(`delete ${rows} and id <= $1`, [lastId])
  return lastId !== null
}
