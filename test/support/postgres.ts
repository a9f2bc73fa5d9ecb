// Starts a private PostgreSQL server on loopback for a test or benchmark.
import { execFile, execFileSync } from 'node:child_process'
import { chownSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { Client } from 'pg'
import { condaBin, debianProgram, freePort } from './programs.ts'

export interface PostgresServer extends AsyncDisposable {
  readonly url: string
  readonly port: number
  /** Runs a statement on a new connection and returns its rows. Without `values`, several statements are allowed. */
  query(sql: string, values?: unknown[]): Promise<Record<string, unknown>[]>
  /** Stops the server without a checkpoint and keeps its data. */
  crash(): Promise<void>
  /** Starts the server again after `crash`. */
  start(): Promise<void>
  /** Stops the server and deletes its data. */
  stop(): Promise<void>
}

/** The folder of the server programs, or undefined if they cannot be installed. `TEST_POSTGRES_BIN` chooses another version. */
export function postgresBin(): string | undefined {
  if (process.env['TEST_POSTGRES_BIN'] !== undefined) return process.env['TEST_POSTGRES_BIN']
  if (debianProgram('pg_ctlcluster', ['postgresql']) === undefined) return undefined
  return execFileSync('pg_config', ['--bindir'], { encoding: 'utf8' }).trim()
}

/** Like `postgresBin`, for PostgreSQL 18. */
export function postgres18Bin(): string | undefined {
  // The server runs as the user that Debian's package creates.
  return postgresBin() && condaBin('postgresql-18', ['postgresql=18'])
}

/** Starts a server with logical replication enabled. Skip the test if `postgresBin()` is undefined. */
export async function startPostgres(
  settings: Record<string, string> = {},
  bin: string | undefined = postgresBin(),
): Promise<PostgresServer> {
  if (bin === undefined) throw new Error('PostgreSQL is not installed')
  const folder = mkdtempSync(join(tmpdir(), 'troupe-postgres-'))
  const owner = postgresOwner()
  if (owner !== undefined) chownSync(folder, owner.uid, owner.gid)
  const run = async (program: string, ...args: string[]): Promise<void> => {
    await promisify(execFile)(join(bin, program), ['-D', folder, ...args], { ...owner, cwd: folder })
  }

  const port = await freePort()
  const url = `postgres://postgres@127.0.0.1:${port}/postgres`
  const flags = Object.entries({ wal_level: 'logical', ...settings }).map(
    ([name, value]) => `-c ${name}=${value}`,
  )
  let isRunning = false

  async function start(): Promise<void> {
    await run(
      'pg_ctl',
      '-l',
      'log',
      '-w',
      'start',
      '-o',
      `-h 127.0.0.1 -p ${port} -k ${folder} ${flags.join(' ')}`,
    )
    isRunning = true
  }
  async function crash(): Promise<void> {
    if (isRunning) await run('pg_ctl', '-m', 'immediate', '-w', 'stop')
    isRunning = false
  }
  async function stop(): Promise<void> {
    await crash()
    rmSync(folder, { recursive: true, force: true })
  }
  async function query(sql: string, values?: unknown[]): Promise<Record<string, unknown>[]> {
    const client = new Client(url)
    await client.connect()
    try {
      const results = [await client.query<Record<string, unknown>>(sql, values)].flat()
      return results.at(-1)?.rows ?? []
    } finally {
      await client.end()
    }
  }

  await run('initdb', '-A', 'trust', '-U', 'postgres', '-E', 'UTF8', '--no-locale', '--no-sync')
  await start()
  return { url, port, query, crash, start, stop, [Symbol.asyncDispose]: stop }
}

/** The user to run the server's programs as, because PostgreSQL refuses to run as root. Undefined for any other user. */
export function postgresOwner(): { uid: number; gid: number } | undefined {
  return process.getuid?.() === 0 ? { uid: postgresId('-u'), gid: postgresId('-g') } : undefined
}

function postgresId(flag: string): number {
  return Number(execFileSync('id', [flag, 'postgres'], { encoding: 'utf8' }))
}
