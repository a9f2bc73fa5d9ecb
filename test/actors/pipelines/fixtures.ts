// Temporary folders, and direct access to sources and sinks.
import { execFileSync } from 'node:child_process'
import { randomUUID } from 'node:crypto'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { DatabaseSync } from 'node:sqlite'
import { text } from 'node:stream/consumers'
import { dryRunPipeline, localEnvironment, runPipelineFile, tableOf } from 'troupe/pipelines'
import { onTestFinished, vi } from 'vitest'
import { Workspace } from '../../../actors/pipelines/data/workspace.ts'
import { resolveEndpoint, withDriver } from '../../../actors/pipelines/execution/endpoint.ts'
import { readSource } from '../../../actors/pipelines/execution/read-source.ts'
import type { IncomingMessage, ServerResponse } from 'node:http'
import type { AddressInfo } from 'node:net'
import type { Column, Endpoint, LocalRunOptions, Pipeline, Row, TaskSpec } from 'troupe/pipelines'

vi.setConfig({ testTimeout: 300_000, hookTimeout: 600_000 })

export const eventually = { timeout: 120_000, interval: 100 }

/** A folder that is deleted after the current test. */
export function project(files: Record<string, string | Uint8Array> = {}) {
  const folder = mkdtempSync(join(tmpdir(), 'troupe-pipelines-'))
  onTestFinished(() => rmSync(folder, { recursive: true, force: true, maxRetries: 3 }))
  const path = (name: string) => join(folder, name)
  const put = (name: string, content: string | Uint8Array) => writeFileSync(path(name), content)
  for (const [name, content] of Object.entries(files)) put(name, content)
  const environment = localEnvironment(folder)
  const taskId = `troupe_${randomUUID().slice(0, 8)}`

  return {
    folder,
    path,
    put,
    environment,
    async read(
      source: Endpoint,
      options: {
        checkpoint?: any
        limit?: number
        drift?: any
        isUpserted?: boolean
        isAccumulated?: boolean
        isStrict?: boolean
        upsertKey?: string[]
        loadId?: string
      } = {},
    ) {
      const logs: string[] = []
      await using workspace = new Workspace({ log: (line) => logs.push(line) })
      const resolved = await resolveEndpoint(source, 'read', { environment })
      const { table, checkpoint } = await readSource(resolved, {
        workspace,
        taskId,
        store: await environment.store(),
        ...options,
      })
      const rejected = await workspace.rejectedRows()
      const rows: any[] = await workspace.rows(table)
      return {
        rows,
        types: table.columns.map(({ type }) => type),
        rejected: rejected ? await workspace.rows(rejected) : [],
        checkpoint,
        logs,
      }
    },
    async write(
      sink: Endpoint,
      rows: unknown[],
      { columns, loadId = randomUUID() }: { columns?: Column[]; loadId?: string } = {},
    ) {
      await using workspace = new Workspace()
      const table = await tableOf(workspace, rows, columns)
      const context = { workspace, taskId, loadId, store: await environment.store() }
      await withDriver(
        await resolveEndpoint(sink, 'write', { environment }),
        workspace.signal,
        (driver, options) => driver.write!(options, table, context),
      )
    },
    run(pipeline: Omit<Pipeline, 'name'>, options?: LocalRunOptions) {
      put('test.json', JSON.stringify({ name: 'test', retry: { attemptsMax: 1 }, ...pipeline }))
      return runPipelineFile(path('test.json'), options)
    },
    sql(file: string, statement: string): any[] {
      using database = new DatabaseSync(path(file), { timeout: 10_000 })
      return database.prepare(statement).all()
    },
  }
}

/** An HTTP server for the current test. A string is sent as it is, and anything else as JSON. */
export async function api(
  handle: (request: { url: URL; body: string; raw: IncomingMessage }, response: ServerResponse) => unknown,
) {
  const server = createServer(async (raw, response) => {
    const result = await handle(
      { url: new URL(raw.url!, 'http://127.0.0.1'), body: await text(raw), raw },
      response,
    )
    response.end(typeof result === 'string' ? result : JSON.stringify(result))
  })
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve))
  onTestFinished(() => server.close().closeAllConnections())
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}`
}

/** Writes the files `key` and `cert`. */
export function selfSign(cwd: string, extension = 'basicConstraints=CA:FALSE'): void {
  const request = `req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=mail -keyout key -out cert -addext ${extension}`
  execFileSync('openssl', request.split(' '), { cwd, stdio: 'ignore' })
}

/** Applies one task to rows, which it sees as `input`. */
export async function transform(task: TaskSpec, rows: Row[], options = {}) {
  const tasks = { input: { read: {} }, output: { inputs: ['input'], ...task } }
  const result = await dryRunPipeline(
    { name: 'test', tasks },
    { given: { input: { rows } }, timeoutMs: 240_000, ...options },
  )
  return result.tasks[1]!
}
