// Starts each system with its defaults, apart from telemetry, and says how to call it.
import { connect } from '../../node/client/index.ts'
import { randomUUID } from 'node:crypto'
import { writeFileSync } from 'node:fs'
import { networkInterfaces } from 'node:os'
import { join } from 'node:path'
import { freePort } from '../../test/support/programs.ts'
import { acceptsConnections, eventually } from '../../test/support/readiness.ts'
import { Connection } from './connection.ts'
import { deploy, untilOk } from './deployment.ts'
import { installPeer } from './peer-packages.ts'
import type { Client } from '../../node/client/index.ts'
import type { Servers } from './servers.ts'

export interface System {
  open(index: number): Connection
  /** `deposit` adds 1. Both return the balance. */
  readonly account?: (connection: Connection, key: string, action: 'deposit' | 'balance') => Promise<unknown>
  /** Runs three steps, and returns `(input + 1) * 2 + 3`. */
  readonly order?: (connection: Connection, id: string, input: number) => Promise<unknown>
  /** Returns the balance, or by how much the operation has changed the bank's total. */
  readonly bank?: (
    connection: Connection,
    request: { operation: string; a: number; b: number },
  ) => Promise<unknown>
  /** Opens live queries that no deposit affects, until there are that many. */
  readonly watch?: (count: number) => Promise<void>
  /** Each gets the stated number of connections. Default 1. */
  readonly nodes?: number
}

interface TroupeVariant {
  readonly nodes?: number
  readonly store?: string
  readonly flags?: readonly string[]
  readonly use?: 'keys' | 'http' | 'index' | 'bank' | 'admin'
}

type Start = (servers: Servers) => Promise<System>

const appPath = (name: string): string => join(import.meta.dirname, 'apps', `${name}.ts`)
const account: NonNullable<System['account']> = (connection, key, action) =>
  connection.post(`/account/${key}/${action}`, 1)
const order: NonNullable<System['order']> = (connection, id, input) =>
  connection.post(`/order/${id}/run`, input)

export const systems: Readonly<Record<string, Start>> = {
  troupe: (servers) => startTroupe(servers, {}),
  'troupe-keys': (servers) => startTroupe(servers, { use: 'keys' }),
  'troupe-index': (servers) => startTroupe(servers, { use: 'index' }),
  'troupe-http': (servers) => startTroupe(servers, { use: 'http' }),
  'troupe-one-thread': (servers) => startTroupe(servers, { use: 'http', flags: ['--threads', '0'] }),
  'troupe-3': (servers) => startTroupe(servers, { nodes: 3 }),
  'troupe-pg': async (servers) =>
    startTroupe(servers, {
      store: await servers.postgres(),
    }),
  'bank-troupe': (servers) => startTroupe(servers, { use: 'bank' }),
  'bank-troupe-3': (servers) => startTroupe(servers, { use: 'bank', nodes: 3 }),
  'bank-statements': (servers) => startBank(servers, 'statements'),
  'bank-function': (servers) => startBank(servers, 'function'),
  floor: async (servers) => ({ open: await startApp(servers, 'floor', {}), account }),
  'floor-threads': (servers) => startBehindSocket(servers, 'floor-threads', {}),
  'fastify-pg': async (servers) => ({ open: await startOnPostgres(servers, 'fastify'), account }),
  restate: startRestate,
  async dbos(servers) {
    installPeer('@dbos-inc/dbos-sdk')
    return { open: await startOnPostgres(servers, 'dbos'), order }
  },
  rivetkit: startRivet,
}

/** Each leaves out one more layer than the one before. */
export const layers: Readonly<Record<string, Start>> = {
  'without-access': (servers) => startTroupe(servers, { use: 'admin' }),
  'without-service': (servers) => startBehindSocket(servers, 'bare-node', { WITHOUT: 'service' }),
  'without-storage': (servers) => startBehindSocket(servers, 'bare-node', { WITHOUT: 'storage' }),
}

async function startBehindSocket(servers: Servers, app: string, env: NodeJS.ProcessEnv): Promise<System> {
  const url = `127.0.0.1:${await listenApp(servers, app, env)}`
  const { order: _, ...system } = throughClients(
    Array.from({ length: 64 }, () => servers.use(connect(url))),
    undefined,
  )
  return system
}

async function startTroupe(
  servers: Servers,
  { nodes: count = 1, store, flags = [], use }: TroupeVariant,
): Promise<System> {
  const words = [...flags, '--set', 'identity.registration=customer']
  const { ports, adminToken } = await deploy(servers, {
    app: appPath('troupe'),
    nodes: count,
    store,
    flags: words,
  })
  const urls = ports.map((port) => `127.0.0.1:${port}`)
  using visitor = connect(urls)
  const { token } =
    use === 'admin' ? { token: adminToken } : await visitor.login('ada', randomUUID(), { register: true })
  const open: System['open'] = () => new Connection(ports[0] ?? 0, `authorization: Bearer ${token}\r\n`)
  if (use === 'http')
    return {
      open,
      account: async (connection, key, message) =>
        (
          (await connection.post('/api/v1/actors/ask', {
            path: `account/${key}`,
            message,
            payload: payloadOf(message),
          })) as { reply: unknown }
        ).reply,
    }
  const clients = Array.from({ length: 64 * count }, (_, index) =>
    servers.use(connect([...urls.slice(index % count), ...urls.slice(0, index % count)], { token })),
  )
  return { nodes: count, ...throughClients(clients, use) }
}

const payloadOf = (message: string): number | undefined => (message === 'deposit' ? 1 : undefined)

const clientOf = (connection: Connection): Client => (connection as Connection & { client: Client }).client

/** Each connection stands for a client of its own. */
function throughClients(clients: readonly Client[], use: TroupeVariant['use']): System {
  const open: System['open'] = (index) => Object.assign(new Connection(0), { client: clients[index] })
  if (use === 'bank')
    return { open, bank: (connection, request) => clientOf(connection).call('bank run', request) }
  let watches = 0
  const watch = async (count: number): Promise<void> => {
    for (; watches < count; watches++) {
      const live = clients[watches % clients.length]?.watchQuery('indexed', {
        where: { owner: `other${watches}` },
      })
      await live?.[Symbol.asyncIterator]().next()
    }
  }
  return {
    open,
    account: (connection, key, message) =>
      clientOf(connection)
        .entity(use === 'index' ? 'indexed' : 'account', key)
        .ask(message, payloadOf(message), use === 'keys' ? { idempotencyKey: randomUUID() } : {}),
    ...(use === undefined && {
      order: (connection, id, input) => clientOf(connection).call('order run', { id, input }),
    }),
    ...(use === 'index' && { watch }),
  }
}

async function startBank(servers: Servers, style: string): Promise<System> {
  return {
    open: await startOnPostgres(servers, 'fastify'),
    bank: (connection, request) => connection.post(`/bank/${style}`, request),
  }
}

async function startOnPostgres(servers: Servers, app: string): Promise<System['open']> {
  return await startApp(servers, app, { DATABASE_URL: await servers.postgres() })
}

async function startApp(servers: Servers, app: string, env: NodeJS.ProcessEnv): Promise<System['open']> {
  const port = await listenApp(servers, app, env)
  return () => new Connection(port)
}

/** @returns its port */
export async function listenApp(servers: Servers, app: string, env: NodeJS.ProcessEnv): Promise<number> {
  const port = await freePort()
  servers.start(process.execPath, [appPath(app)], { ...env, PORT: String(port) })
  await eventually(
    async () => (await acceptsConnections(port)) || Promise.reject(new Error(`${app} does not listen`)),
  )
  return port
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
