// Keeps join tokens in the database, so that any trusted node accepts them. They are encrypted with the cluster secret.
import type { FileCipher } from '../../../cluster/trust/file-cipher.ts'
import type { TokenRecords } from '../../../cluster/trust/join/token-store.ts'
import type { Database } from '../database.ts'

const noRetry = { retryMs: 0 }

export function tokenRecords(database: Database, cluster: string, cipher: FileCipher): TokenRecords {
  const table = `${database.schema}.tokens`
  return {
    cluster,
    async read(name) {
      const [row] = await database.query<{ body: Uint8Array }>(
        `select body from ${table} where name = $1`,
        [name],
        noRetry,
      )
      return row && cipher.decrypt(name, row.body)
    },
    async write(name, bytes) {
      const sql = `insert into ${table} select $1::text, $2::bytea from set_config('synchronous_commit', 'on', true) on conflict do nothing`
      await database.query(sql, [name, cipher.encrypt(name, bytes)], noRetry)
    },
    async remove(name) {
      await database.query(`delete from ${table} where name = $1`, [name], noRetry)
    },
    async names(folder) {
      const sql = `select name from ${table} where starts_with(name, $1)`
      const rows = await database.query<{ name: string }>(sql, [`${folder}/`], noRetry)
      return rows.map(({ name }) => name.slice(folder.length + 1))
    },
  }
}
