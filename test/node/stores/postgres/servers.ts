// What the store's tests put around PostgreSQL on loopback: a faulty proxy, a synchronous standby and PgBouncer.
import { storeLeaseMsDefault } from '../../../../node/store-options.ts'
import { execFile, spawn } from 'node:child_process'
import { once } from 'node:events'
import { chownSync, mkdtempSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { connect, createServer } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { postgresBin } from '../../../support/postgres.ts'
import { freePort } from '../../../support/programs.ts'
import { eventually } from '../../../support/readiness.ts'
import type { AddressInfo, Socket } from 'node:net'
import type { PostgresServer } from '../../../support/postgres.ts'

export const secret = 'the cluster secret of the tests'
const urlAt = (port: number) => `postgres://postgres@127.0.0.1:${port}/postgres`
let schemas = 0

/** A URL with a new schema. */
export function freshUrl({ url }: { url: string }, leaseMs = storeLeaseMsDefault) {
  return `${url}?schema=test_${++schemas}&lease_ms=${leaseMs}`
}

export { eventually }

export async function startProxy(port: number) {
  const sockets = new Set<Socket>()
  const silent = new WeakSet<Socket>()
  const state = { port, loseResponseTo: undefined as string | undefined, lostResponses: 0 }
  const server = createServer({ noDelay: true }, (client) => {
    const upstream = connect({ port: state.port, host: '127.0.0.1', noDelay: true })
    let losesResponse = false
    for (const socket of [client, upstream]) {
      sockets.add(socket)
      socket.on('error', () => {})
      socket.on('close', () => {
        sockets.delete(socket)
        client.destroy()
        upstream.destroy()
      })
    }
    client.on('data', (bytes) => {
      if (state.loseResponseTo !== undefined && bytes.includes(state.loseResponseTo)) {
        losesResponse = true
        state.loseResponseTo = undefined
      }
      if (!silent.has(client)) upstream.write(bytes)
    })
    upstream.on('data', (bytes) => {
      if (!losesResponse) return void client.write(bytes)
      state.lostResponses++
      client.destroy()
    })
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const disconnect = () => sockets.forEach((socket) => socket.destroy())
  return Object.assign(state, {
    url: urlAt((server.address() as AddressInfo).port),
    disconnect,
    /** The open connections stay open and carry no more requests. */
    silence: () => sockets.forEach((socket) => silent.add(socket)),
    [Symbol.dispose]() {
      server.close()
      disconnect()
    },
  })
}

/** Options to run a program as the server's user, in a new folder. */
async function asServerUser(server: PostgresServer) {
  const [row] = await server.query('show data_directory')
  const { uid, gid } = statSync(String(row!['data_directory']))
  const cwd = mkdtempSync(join(tmpdir(), 'troupe-postgres-'))
  chownSync(cwd, uid, gid)
  return { cwd, uid, gid }
}

/** An asynchronous standby, which lacks all later commits once it is promoted. */
export async function startStandby(primary: PostgresServer) {
  const options = await asServerUser(primary)
  const bin = postgresBin()!
  const run = (program: string, ...args: string[]) =>
    promisify(execFile)(join(bin, program), ['-D', options.cwd, ...args], options)
  const port = await freePort()
  await run('pg_basebackup', '-d', primary.url, '-R', '--no-sync', '--checkpoint=fast')
  await run('pg_ctl', '-l', 'log', '-w', 'start', '-o', `-h 127.0.0.1 -p ${port} -k ${options.cwd}`)
  return {
    port,
    url: urlAt(port),
    promote: () => run('pg_ctl', '-w', 'promote'),
    async [Symbol.asyncDispose]() {
      await run('pg_ctl', '-m', 'immediate', '-w', 'stop')
      rmSync(options.cwd, { recursive: true, force: true })
    },
  }
}

export async function startSynchronousStandby(primary: PostgresServer) {
  const standby = await startStandby(primary)
  await primary.query(`alter system set synchronous_standby_names = '*'`)
  await primary.query('select pg_reload_conf()')
  await eventually(
    async () => (await primary.query(`select from pg_stat_replication where sync_state = 'sync'`)).length > 0,
  )
  return standby
}

/** In transaction mode, with fewer server connections than its clients use. */
export async function startPgBouncer(program: string, server: PostgresServer) {
  const options = await asServerUser(server)
  const port = await freePort()
  const settings = [
    '[databases]',
    `postgres = host=127.0.0.1 port=${server.port} user=postgres`,
    '[pgbouncer]',
    'listen_addr = 127.0.0.1',
    `listen_port = ${port}`,
    'unix_socket_dir =',
    'auth_type = any',
    'pool_mode = transaction',
    'default_pool_size = 4',
    'server_round_robin = 1',
  ]
  writeFileSync(join(options.cwd, 'pgbouncer.ini'), settings.join('\n'))
  const child = spawn(program, ['pgbouncer.ini'], { ...options, stdio: 'ignore' })
  await eventually(async () => {
    const socket = connect(port, '127.0.0.1')
    await once(socket, 'connect')
    socket.destroy()
  })
  return {
    url: urlAt(port),
    [Symbol.dispose]() {
      child.kill('SIGKILL')
      rmSync(options.cwd, { recursive: true, force: true })
    },
  }
}
