// Gives a PostgreSQL server synchronous standbys, so that a commit waits for two disks, as a write in an embedded cluster does.
import { execFileSync } from 'node:child_process'
import { chmodSync, chownSync, mkdirSync } from 'node:fs'
import { join } from 'node:path'
import pg from 'pg'
import { postgresBin, postgresOwner } from '../../test/support/postgres.ts'
import { freePort } from '../../test/support/programs.ts'
import { eventually } from '../../test/support/readiness.ts'
import type { Servers } from '../e2e/servers.ts'

/** Resolves once all standbys stream. A commit then waits for any one of them. */
export async function addStandbys(servers: Servers, primary: string, count: number): Promise<void> {
  const [bin = '', owner] = [postgresBin(), postgresOwner()]
  const names = Array.from({ length: count }, (_, index) => `standby${index}`)
  chmodSync(servers.folder, 0o755)
  for (const name of names) {
    const folder = join(servers.folder, name)
    mkdirSync(folder, { mode: 0o700 })
    if (owner !== undefined) chownSync(folder, owner.uid, owner.gid)
    const source = `${primary}?application_name=${name}`
    execFileSync(join(bin, 'pg_basebackup'), ['-d', source, '-D', folder, '-R', '-c', 'fast'], {
      ...owner,
      cwd: folder,
      // It warns of the primary's socket file.
      stdio: 'pipe',
    })
    const address = ['-h', '127.0.0.1', '-p', String(await freePort()), '-k', folder]
    servers.start(join(bin, 'postgres'), ['-D', folder, ...address], {}, owner)
  }
  const pool = new pg.Pool({ connectionString: primary })
  try {
    await pool.query(`alter system set synchronous_standby_names = 'any 1 (${names.join()})'`)
    await pool.query('select pg_reload_conf()')
    await eventually(async () => {
      const { rowCount } = await pool.query(
        "select from pg_stat_replication where sync_state = 'quorum' and state = 'streaming'",
      )
      if (rowCount !== count) throw new Error(`${rowCount} of ${count} standbys are streaming`)
    })
  } finally {
    await pool.end()
  }
}
