// Runs the connector contract against a real server.
import { afterAll, beforeAll, test } from 'vitest'
import { connectorContract } from '../../contracts/connector.ts'
import { servers } from './servers.ts'
import type { ConnectorSubject } from '../../contracts/connector.ts'
import type { Server } from './servers.ts'

const subjects: Record<string, Omit<ConnectorSubject, 'endpoint'> & { dataset: (name: string) => object }> = {
  postgres: { kind: 'table', dataset: (table) => ({ table }) },
  clickhouse: { kind: 'table', dataset: (table) => ({ table }), isAtLeastOnce: true },
  s3: { kind: 'file', dataset: (name) => ({ path: `a & b/${name}.parquet` }) },
  redis: { kind: 'stream', dataset: (stream) => ({ stream }) },
  mqtt: { kind: 'stream', dataset: (topic) => ({ topic }), isAtLeastOnce: true },
  kafka: { kind: 'stream', dataset: (topic) => ({ topic }), isAtLeastOnce: true },
  mysql: { kind: 'table', dataset: (table) => ({ table }) },
}

export function serverContract(connector: string, only?: string) {
  const { kind, dataset, isAtLeastOnce = false } = subjects[connector]!
  let server: Server | undefined
  beforeAll(async () => void (server = await servers[connector]()), 600_000)
  afterAll(() => server?.[Symbol.asyncDispose]())
  const endpoint = (name: string) => ({ connector, ...server?.connection, ...dataset(name) })
  connectorContract({ kind, endpoint, isAtLeastOnce }, () => server !== undefined, only)
  const serverTest = (title: string, body: (connection: any, server: any) => Promise<void>) =>
    test(title, async ({ skip }) => {
      skip(server === undefined, 'the server cannot be installed')
      await body({ connector, ...server!.connection }, server)
    })

  return { kind, dataset, endpoint, serverTest }
}
