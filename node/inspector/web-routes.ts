// Serves the built web UI, and the page modules of users' apps.
import { join } from 'node:path'
import { readdir, readFile } from 'node:fs/promises'
import { Fault } from '../../runtime/faults/fault.ts'
import { memoryFile, sendFile } from '../server/front-end/static-files.ts'
import { webFolder } from './web-build.ts'
import type { FastifyInstance, FastifyReply } from 'fastify'
import type { AppContext } from '../apps/app-context.ts'
import type { StaticFile } from '../server/front-end/static-files.ts'

/** The UI's files hold no data, and the sign-in page needs them. */
const open = { config: { role: 'public', rateLimit: false } } as const

export function webRoutes(http: FastifyInstance, app: AppContext): void {
  // Held in memory from the first request, so that an upgrade on disk cannot break an open page.
  let files: Promise<Map<string, StaticFile>> | undefined

  async function send(reply: FastifyReply, name: string, cacheControl: string): Promise<void> {
    files ??= readFiles().catch((error: unknown) => {
      files = undefined
      throw error
    })
    const file = (await files).get(name)
    if (file === undefined) throw fileUnknown()
    await sendFile(reply, file, cacheControl)
  }

  const hasFrontEnd = app.node.apps.specs.some(({ web }) => web !== undefined)
  const sendIndex = (_request: unknown, reply: FastifyReply): Promise<void> =>
    send(reply, 'index.html', 'no-cache')
  if (!hasFrontEnd) http.get('/', open, sendIndex)
  http.get('/inspector', open, sendIndex)
  http.get('/inspector/', open, sendIndex)
  http.get<{ Params: { file: string } }>('/inspector/:file', open, ({ params }, reply) =>
    send(reply, params.file, 'public, max-age=31536000, immutable'),
  )
  http.get<{ Params: { file: string } }>(
    '/inspector/pages/:file',
    { config: { role: 'public' } },
    async ({ params, caller }, reply) => {
      const page = app.node.apps.pages().find(({ id }) => `${id}.js` === params.file)
      if (page?.module === undefined) throw fileUnknown()
      await app.authorize(caller, { action: `page ${page.id}`, role: page.role })
      const source = await readFile(new URL(page.module))
      reply.type('text/javascript; charset=utf-8').header('cache-control', 'no-store')
      return source
    },
  )
}

async function readFiles(): Promise<Map<string, StaticFile>> {
  const folder = await webFolder()
  const files = new Map<string, StaticFile>()
  for (const name of await readdir(folder))
    files.set(name, memoryFile(name, await readFile(join(folder, name))))
  return files
}

function fileUnknown(): Fault {
  return new Fault('file-unknown', 'The inspector has no such file', {
    hint: 'Reload the page: the node may have been upgraded.',
  })
}
