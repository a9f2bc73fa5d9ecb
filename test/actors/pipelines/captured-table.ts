// A pipeline that copies a table by change capture, compared with its source.
import { expect } from 'vitest'
import { project } from './fixtures.ts'
import type { PostgresServer } from '../../support/postgres.ts'

const asJson = 'id::text, to_jsonb(t)'

export function captureTable(server: Pick<PostgresServer, 'url' | 'query'>, table: string) {
  const local = project()
  const run = () =>
    local.run({
      connections: { db: { connector: 'postgres', url: server.url } },
      tasks: {
        [table]: { read: { connection: 'db', connector: 'postgres-cdc', table } },
        copy: {
          inputs: [table],
          write: { connection: 'db', table: `${table}_copy`, mode: 'upsert', key: ['id'] },
        },
        history: { inputs: [table], write: { path: 'log.db', table: 'log', mode: 'append' } },
      },
    })
  async function expectSynchronized() {
    const result = await run()
    expect(result.fault).toBeUndefined()
    expect(await server.query(`SELECT ${asJson} FROM ${table}_copy t ORDER BY id`)).toEqual(
      await server.query(`SELECT ${asJson} FROM ${table} t ORDER BY id`),
    )
    return result
  }
  const slot = () =>
    server.query(
      `SELECT confirmed_flush_lsn FROM pg_replication_slots JOIN pg_publication p
         ON starts_with(obj_description(p.oid, 'pg_publication'), slot_name) WHERE pubname LIKE 'troupe_${table}%'`,
    )
  return { ...local, run, expectSynchronized, slot }
}
