// Runs an app on the built package in one of Troupe's three modes.
import { execFile } from 'node:child_process'
import { randomUUID } from 'node:crypto'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { promisify } from 'node:util'
import { connect } from '../../node/client/index.ts'
import { freePort } from '../../test/support/programs.ts'
import { eventually } from '../../test/support/readiness.ts'
import type { Servers } from './servers.ts'

export const cli = join(import.meta.dirname, '../../dist/troupe.js')

export interface DeploymentOptions {
  readonly app: string
  /** Several nodes without a store form an embedded cluster. */
  readonly nodes: number
  /** The URL of a PostgreSQL server. */
  readonly store?: string | undefined
  /** Where the nodes keep their folders, if these outlast the servers. */
  readonly folder?: string
  readonly flags?: readonly string[]
  readonly env?: NodeJS.ProcessEnv
}

export interface Deployment {
  readonly ports: readonly number[]
  readonly adminToken: string
}

/** Resolves once the nodes are ready and have equal numbers of shards. */
export async function deploy(servers: Servers, options: DeploymentOptions): Promise<Deployment> {
  const { app, nodes, store, flags = [] } = options
  const env = {
    ...options.env,
    ...(store !== undefined && { TROUPE_STORE: store, TROUPE_CLUSTER_SECRET: randomUUID() }),
    TROUPE_ADMIN_TOKEN: randomUUID(),
    TROUPE_PASSPHRASE_FILE: join(servers.folder, 'passphrase'),
  }
  writeFileSync(env.TROUPE_PASSPHRASE_FILE, randomUUID(), { mode: 0o600 })
  const cluster = async (...args: string[]): Promise<string> => {
    const context = { cwd: servers.folder, env: { ...process.env, ...env } }
    return (await promisify(execFile)(process.execPath, [cli, 'cluster', ...args], context)).stdout.trim()
  }
  const ports: number[] = []
  for (let index = 0; index < nodes; index++) {
    const [name, port] = [`n${index}`, await freePort()]
    const isEmbedded = nodes > 1 && store === undefined
    if (isEmbedded)
      await (index === 0 ? cluster('init', name) : cluster('join', name, await cluster('token', 'n0')))
    const member = isEmbedded ? [`--cluster=${name}`, `--listen=127.0.0.1:${await freePort()}`] : []
    // All users share one address.
    const words = [
      `--app=${app}`,
      `--data=${join(options.folder ?? '.', name)}`,
      `--http=127.0.0.1:${port}`,
      '--requests-per-second-max=1000000',
    ]
    servers.start(process.execPath, [cli, 'serve', ...words, ...member, ...flags], env)
    await untilOk(port, '/readyz')
    ports.push(port)
  }
  using admin = connect(`127.0.0.1:${ports[0]}`, { token: env.TROUPE_ADMIN_TOKEN })
  for (let isBalanced = nodes === 1; !isBalanced; await sleep(500)) {
    const counts = Object.values((await admin.call<{ shards: Record<string, number> }>('cluster')).shards)
    isBalanced = counts.length === nodes && Math.max(...counts) - Math.min(...counts) <= 2
  }
  return { ports, adminToken: env.TROUPE_ADMIN_TOKEN }
}

/** With a body, it is a POST. */
export async function untilOk(port: number, path: string, body?: unknown): Promise<void> {
  const post = { method: 'POST', headers: { 'content-type': 'application/json' }, body: JSON.stringify(body) }
  await eventually(async () => {
    const response = await fetch(`http://127.0.0.1:${port}${path}`, body === undefined ? {} : post)
    const text = await response.text()
    if (!response.ok) throw new Error(`${path}: ${response.status} ${text}`)
  })
}
