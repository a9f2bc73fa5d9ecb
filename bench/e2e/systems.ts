// Starts each system with its defaults, apart from telemetry, and says how to call it.
import { execFile } from 'node:child_process'
import { randomUUID } from 'node:crypto'
import { writeFileSync } from 'node:fs'
import { networkInterfaces } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { promisify } from 'node:util'
import { freePort } from '../../test/support/programs.ts'
import { acceptsConnections, eventually } from '../../test/support/readiness.ts'
import { Connection } from './connection.ts'
import { Owners } from './owners.ts'
import { installPeer } from './peer-packages.ts'
import type { Servers } from './servers.ts'

export interface System {
  open(index: number): Connection
  /** `deposit` adds 1. Both return the balance. */
  readonly account?: (connection: Connection, key: string, action: 'deposit' | 'balance') => Promise<unknown>
  /** Runs three steps, and returns `(input + 1) * 2 + 3`. */
  readonly order?: (connection: Connection, id: string, input: number) => Promise<unknown>
}

type Start = (servers: Servers) => Promise<System>

const cli = join(import.meta.dirname, '../../dist/troupe.js')
const appPath = (name: string): string => join(import.meta.dirname, 'apps', `${name}.ts`)
const account: NonNullable<System['account']> = (connection, key, action) =>
  connection.post(`/account/${key}/${action}`, 1)
const order: NonNullable<System['order']> = (connection, id, input) =>
  connection.post(`/order/${id}/run`, input)

export const systems: Readonly<Record<string, Start>> = {
  troupe: (servers) => startTroupe(servers, 1, {}),
  'troupe-3': (servers) => startTroupe(servers, 3, {}),
  'troupe-pg': async (servers) =>
    startTroupe(servers, 1, { TROUPE_STORE: await servers.postgres(), TROUPE_CLUSTER_SECRET: randomUUID() }),
  'fastify-pg': async (servers) => ({ open: await startOnPostgres(servers, 'fastify'), account }),
  restate: startRestate,
  async dbos(servers) {
    installPeer('@dbos-inc/dbos-sdk')
    return { open: await startOnPostgres(servers, 'dbos'), order }
  },
  rivetkit: startRivet,
}

async function startTroupe(servers: Servers, count: number, store: NodeJS.ProcessEnv): Promise<System> {
  const token = randomUUID()
  const env = {
    ...store,
    TROUPE_ADMIN_TOKEN: token,
    TROUPE_PASSPHRASE_FILE: join(servers.folder, 'passphrase'),
  }
  writeFileSync(env.TROUPE_PASSPHRASE_FILE, randomUUID(), { mode: 0o600 })
  const cluster = async (...args: string[]): Promise<string> => {
    const options = { cwd: servers.folder, env: { ...process.env, ...env } }
    return (await promisify(execFile)(process.execPath, [cli, 'cluster', ...args], options)).stdout.trim()
  }
  const ports: number[] = []
  for (let index = 0; index < count; index++) {
    const [name, port] = [`n${index}`, await freePort()]
    if (count > 1)
      await (index === 0 ? cluster('init', name) : cluster('join', name, await cluster('token', 'n0')))
    const member = count > 1 ? ['--cluster', name, '--listen', `127.0.0.1:${await freePort()}`] : []
    servers.start(
      process.execPath,
      [cli, 'serve', '--app', appPath('troupe'), '--data', name, '--http', `127.0.0.1:${port}`, ...member],
      env,
    )
    await untilOk(port, '/readyz')
    ports.push(port)
  }
  // The shards spread in the background.
  if (count > 1) await sleep(4_000)
  const owners = count > 1 ? new Owners(ports) : undefined
  return {
    open: (index) => new Connection(ports[index % count] ?? 0, `authorization: Bearer ${token}\r\n`),
    async account(connection, key, message) {
      const path = `${key === 'hot' ? 'gated' : 'account'}/${key}`
      const response = await connection.post(
        '/api/v1/actors/ask',
        { path, message, payload: 1 },
        owners?.portOf(path),
      )
      return (response as { reply: unknown }).reply
    },
    order: (connection, id, input) => connection.post('/api/v1/orders', { id, input }),
  }
}

async function startOnPostgres(servers: Servers, app: string): Promise<System['open']> {
  const port = await freePort()
  servers.start(process.execPath, [appPath(app)], {
    PORT: String(port),
    DATABASE_URL: await servers.postgres(),
  })
  await eventually(
    async () => (await acceptsConnections(port)) || Promise.reject(new Error(`${app} does not listen`)),
  )
  return () => new Connection(port)
}

async function startRestate(servers: Servers): Promise<System> {
  installPeer('@restatedev/restate-sdk')
  const server = join(
    installPeer('@restatedev/restate-server'),
    `@restatedev/restate-server-${process.platform}-${process.arch}/bin/restate-server`,
  )
  const [ingress, admin, fabric, service] = await Promise.all([
    freePort(),
    freePort(),
    freePort(),
    freePort(),
  ])
  const config = `disable-telemetry = true
listen-mode = "tcp"
bind-ip = "127.0.0.1"
bind-address = "127.0.0.1:${fabric}"
advertised-address = "http://127.0.0.1:${fabric}/"
log-filter = "warn"
admin.bind-address = "127.0.0.1:${admin}"
ingress.bind-address = "127.0.0.1:${ingress}"`
  writeFileSync(join(servers.folder, 'restate.toml'), config)
  servers.start(process.execPath, [appPath('restate')], { PORT: String(service), RESTATE_LOGGING: 'WARN' })
  servers.start(server, ['--config-file', 'restate.toml'])
  await untilOk(admin, '/deployments', { uri: `http://127.0.0.1:${service}` })
  await untilOk(ingress, '/account/ready/balance', 0)
  return { open: () => new Connection(ingress), account, order }
}

async function startRivet(servers: Servers): Promise<System> {
  // Its engine has an address for error reports built in.
  if (Object.keys(networkInterfaces()).some((name) => name !== 'lo'))
    throw new Error('it runs only in a network namespace that has nothing but loopback')
  installPeer('rivetkit')
  const port = 28_000
  const { folder } = servers
  const env = {
    HOME: folder,
    RIVETKIT_STORAGE_PATH: folder,
    RIVET__TELEMETRY__ENABLED: 'false',
    RIVET_TOKEN: 'bench',
    RIVET__AUTH__ADMIN_TOKEN: 'bench',
  }
  servers.start(process.execPath, [appPath('rivetkit')], { ...env, PORT: String(port) })
  const query =
    'rvt-namespace=default&rvt-method=getOrCreate&rvt-runner=default&rvt-crash-policy=sleep&rvt-token=bench'
  const open = (): Connection => new Connection(port, 'x-rivet-encoding: json\r\n')
  const act: NonNullable<System['account']> = async (connection, key, action) =>
    (
      (await connection.post(`/gateway/account/action/${action}?${query}&rvt-key=${key}`, { args: [] })) as {
        output: unknown
      }
    ).output
  await eventually(() => {
    const connection = open()
    return act(connection, 'ready', 'balance').finally(() => connection.close())
  })
  return { open, account: act }
}

/** With a body, it is a POST. */
async function untilOk(port: number, path: string, body?: unknown): Promise<void> {
  const post = { method: 'POST', headers: { 'content-type': 'application/json' }, body: JSON.stringify(body) }
  await eventually(async () => {
    const response = await fetch(`http://127.0.0.1:${port}${path}`, body === undefined ? {} : post)
    const text = await response.text()
    if (!response.ok) throw new Error(`${path}: ${response.status} ${text}`)
  })
}
