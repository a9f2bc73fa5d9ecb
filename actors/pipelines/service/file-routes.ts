// Streams files into and out of a project, and results out of it. Commands cannot, because they hold their data in memory.
import { hash, randomUUID } from 'node:crypto'
import { open } from 'node:fs/promises'
import { basename } from 'node:path'
import { Fault } from 'troupe'
import { inWorkspace, previewOf } from '../execution/inspect.ts'
import { receivePart, requireFile } from '../storage/project-files.ts'
import { enterProject } from './project-command.ts'
import { openResult, reportPreviewOf } from './results.ts'
import { inTimeZone } from '../formats/local-times.ts'
import type { FastifyInstance, FastifyReply, FastifyRequest } from 'fastify'
import type { AppContext } from 'troupe'
import type { Table } from '../data/columns.ts'
import type { Workspace } from '../data/workspace.ts'
import type { ProjectRole } from './project-command.ts'

/** Time to prepare a result for download. */
const exportMsMax = 600_000

/** Rows of a result that a page shows. */
const shownRowsMax = 1_000

/** Uploads and downloads in progress on one node. Each holds an open file besides its connection. */
const fileTransfersMax = 64

type Route<Query> = { Params: { project: string }; Querystring: Query }
type UploadQuery = { path: string; upload?: string; offset?: number; size?: number }
type ResultQuery = {
  name: string
  task: string
  run?: number
  rows: 'output' | 'rejected' | 'target' | 'result'
  format: 'csv' | 'xlsx' | 'json'
  decimal: '.' | ','
}

const url = '/files/pipelines/:project'
/** A form, or the input of the command `pipeline upload`, would be stored together with its wrapping. */
const wrappingTypes = /^(multipart\/|application\/(json|x-www-form-urlencoded)\b)/i
const text = { type: 'string', minLength: 1, maxLength: 1_000 }
const count = { type: 'integer', minimum: 0 }
const choice = (...values: string[]): object => ({ type: 'string', enum: values, default: values[0] })
const withQuery = (required: string[], properties: object, dependencies: object = {}) => ({
  config: { role: 'user' },
  schema: { querystring: { type: 'object', required, properties, dependencies } },
})

export function addFileRoutes(http: FastifyInstance, app: AppContext): void {
  /** `action` is the command with the same access, so that a policy about that command covers the route too. */
  const enter = (
    { caller, params }: FastifyRequest<Route<unknown>>,
    action: string,
    role: ProjectRole = 'pipeline-editor',
  ) => enterProject(app.node, caller, { action, role, project: params.project })

  let transfers = 0
  function beginTransfer({ raw }: FastifyReply): void {
    if (transfers >= fileTransfersMax)
      throw new Fault('requests-full', `Cannot transfer more than ${fileTransfersMax} files at once`, {
        hint: 'Retry when other uploads and downloads have ended.',
        details: { isTransient: true },
      })
    if (raw.closed) return
    transfers++
    raw.once('close', () => transfers--)
  }

  // The handler reads the body itself, after it has checked the caller's role.
  http.removeAllContentTypeParsers()
  http.addContentTypeParser('*', (_request, _body, done) => done(null))

  http.addHook('onRequest', async ({ method, headers }) => {
    const type = headers['content-type'] ?? ''
    if (method === 'PUT' && wrappingTypes.test(type))
      throw new Fault('upload-failed', `Cannot store a body of the type ${type} as a file`, {
        hint: 'Send only the bytes of the file, as application/octet-stream. With curl, use -T FILE.',
        details: { status: 415 },
      })
  })

  http.put<Route<UploadQuery>>(
    url,
    withQuery(
      ['path'],
      { path: text, upload: text, offset: count, size: count },
      { upload: ['size'], size: ['upload'] },
    ),
    async (request, reply) => {
      const { project, environment } = await enter(request, 'pipeline upload')
      beginTransfer(reply)
      const { caller, headers, query } = request
      if (headers['content-length'] === undefined)
        throw new Fault('upload-failed', 'An upload needs the header Content-Length', {
          hint: 'Send a file instead of a stream of unknown length.',
          details: { status: 411 },
        })
      const length = Number(headers['content-length'])
      const { path, upload = randomUUID(), offset = 0, size = length } = query
      const id = hash('sha256', JSON.stringify([caller.id, path, upload]))
      const isComplete = await receivePart(environment, { path, id, offset, length, size }, request.raw)
      if (isComplete)
        app.audit({ action: 'pipeline upload', caller, resource: project, details: { path, size } })
      return reply.code(isComplete ? 201 : 202).send({ path, bytes: offset + length })
    },
  )

  http.get<Route<{ path: string }>>(url, withQuery(['path'], { path: text }), async (request, reply) => {
    const { project, environment } = await enter(request, 'connector preview')
    beginTransfer(reply)
    const { path } = request.query
    const file = await requireFile(environment, path)
    app.audit({ action: 'pipeline download', caller: request.caller, resource: project, details: { path } })
    await sendFile(reply, file, basename(file))
    return reply
  })

  http.get<Route<ResultQuery>>(
    `${url}/result`,
    withQuery(['name', 'task'], {
      name: text,
      task: text,
      run: count,
      rows: choice('output', 'rejected', 'target', 'result'),
      format: choice('csv', 'xlsx', 'json'),
      decimal: choice('.', ','),
    }),
    async (request, reply) => {
      const { name, task, run, rows, format, decimal } = request.query
      const role = rows === 'result' ? 'pipeline-result-reader' : 'pipeline-editor'
      const { project, environment, pipeline } = await enter(request, 'pipeline rows', role)
      function openRows(workspace: Workspace): Promise<Table | undefined> {
        if (rows === 'result') return openResult(workspace, environment, pipeline(name), { task, run })
        return rows === 'target'
          ? pipeline(name).targetTable(workspace, task, run, format === 'json' ? shownRowsMax + 1 : undefined)
          : pipeline(name).taskTable(workspace, task, { run, rejected: rows === 'rejected' })
      }
      beginTransfer(reply)
      const closed = new AbortController()
      reply.raw.once('close', () => closed.abort())
      await inWorkspace({ environment, signal: closed.signal, timeoutMs: exportMsMax }, async (workspace) => {
        const table = await openRows(workspace)
        if (table === undefined)
          throw new Fault('artifact-missing', `The task "${task}" has no ${rows} rows`, {
            hint: 'Choose a task that has succeeded.',
            details: { status: 404 },
          })
        const { timeZone } = (await pipeline(name).info()).pipeline
        const local = await inTimeZone(workspace, table, 'xlsx', timeZone)
        if (format === 'json')
          return void reply.send(
            await (rows === 'result' ? reportPreviewOf : previewOf)(workspace, local, shownRowsMax),
          )
        const { exportForExcel } = await import('../formats/excel-export.ts')
        const file = await exportForExcel(workspace, local, format, decimal)
        app.audit({
          action: 'pipeline download',
          caller: request.caller,
          resource: `${project}/${name}`,
          details: { task, rows },
        })
        await sendFile(reply, file, `${name}.${format}`)
      })
      return reply
    },
  )
}

/** Always an attachment, so that an uploaded page cannot run in the service's origin. */
async function sendFile(reply: FastifyReply, file: string, name: string): Promise<void> {
  const handle = await open(file)
  const encoded = encodeURIComponent(name).replaceAll(
    /['()*]/g,
    (mark) => `%${mark.charCodeAt(0).toString(16)}`,
  )
  await reply
    .headers({
      'content-type': 'application/octet-stream',
      'content-length': (await handle.stat()).size,
      'content-disposition': `attachment; filename*=UTF-8''${encoded}`,
      'cache-control': 'no-store',
    })
    .send(handle.createReadStream())
}
