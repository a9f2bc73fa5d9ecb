// Starts Conduit on Troupe or on Fastify, and fills it.
import { randomUUID } from 'node:crypto'
import { join } from 'node:path'
import pg from 'pg'
import { deploy } from '../e2e/deployment.ts'
import { listenApp } from '../e2e/systems.ts'
import { Site } from './site.ts'
import type { Deployment, DeploymentOptions } from '../e2e/deployment.ts'
import type { Servers } from '../e2e/servers.ts'

const env = { CONDUIT_SECRET: randomUUID() }

export async function startConduit(
  servers: Servers,
  { connections, ...options }: Omit<DeploymentOptions, 'app' | 'env'> & { readonly connections?: number },
): Promise<Deployment & { readonly site: Site }> {
  const app = join(import.meta.dirname, '../../examples/conduit/app.ts')
  const deployment = await deploy(servers, { ...options, app, env })
  return { ...deployment, site: await filled(deployment.ports, options.store, connections) }
}

export async function startBaseline(servers: Servers, database: string, processes = 1): Promise<Site> {
  const ports: number[] = []
  // One at a time, because each creates the tables if they are missing.
  while (ports.length < processes)
    ports.push(await listenApp(servers, 'conduit', { ...env, DATABASE_URL: database }))
  return await filled(ports, database)
}

async function filled(
  ports: readonly number[],
  database: string | undefined,
  connections = 0,
): Promise<Site> {
  const site = new Site(ports)
  await site.fill(connections)
  if (database === undefined) return site
  // Autovacuum would do this within a minute.
  const pool = new pg.Pool({ connectionString: database })
  await pool.query('vacuum analyze')
  await pool.end()
  return site
}
