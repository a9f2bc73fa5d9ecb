// Serves an app's front end at the paths that no route has: from its build, or from Vite under `troupe dev`.
import { request as httpRequest } from 'node:http'
import { extname } from 'node:path'
import { fileURLToPath } from 'node:url'
import { Fault } from '../../../runtime/faults/fault.ts'
import { appInvalid } from '../../platform/modules/loadable-app.ts'
import { OtherBuilds } from './other-builds.ts'
import { PrivateFiles } from './private-files.ts'
import { findFile, sendFile } from './static-files.ts'
import type { IncomingMessage } from 'node:http'
import type { FastifyReply } from 'fastify'
import type { AppContext } from '../../apps/app-context.ts'
import type { AppWeb } from '../../apps/app.ts'
import type { RunningApp } from '../../apps/apps.ts'

/** Resolves with false if the front end has nothing for the request. */
export type FrontEnd = (reply: FastifyReply) => Promise<boolean>

export interface FrontEndDeps {
  /** The other origins that the page may connect to. */
  origins(): readonly string[]
  readonly vitePort: number | undefined
  /** Files and folders that are never served. */
  readonly privatePaths: readonly string[]
  /** In a cluster, the app through which nodes exchange their builds. */
  readonly sharing?: AppContext | undefined
}

type Directives = Record<string, readonly string[]>

/** The content security policy of the inspector, the apps' routes and the front end. */
export function policyDirectives(origins: readonly string[]): Directives {
  const others = origins.filter((origin) => origin !== '*')
  return {
    'default-src': ["'self'"],
    'script-src': ["'self'", "'wasm-unsafe-eval'"],
    'style-src': ["'self'", "'unsafe-inline'"],
    'img-src': ["'self'", 'data:', 'blob:'],
    'font-src': ["'self'", 'data:'],
    'connect-src': ["'self'", ...others, ...others.map((origin) => origin.replace(/^http/, 'ws'))],
    'object-src': ["'none'"],
    'base-uri': ["'none'"],
    'form-action': ["'self'"],
    'frame-ancestors': ["'none'"],
  }
}

/** Undefined if no app declares `web`. @throws {Fault} `app-invalid` */
export async function openFrontEnd(
  apps: readonly RunningApp[],
  { origins, vitePort, sharing, privatePaths }: FrontEndDeps,
): Promise<FrontEnd | undefined> {
  const [owner, second] = apps.filter(({ spec }) => spec.web !== undefined)
  if (owner?.spec.web === undefined) return undefined
  const { name, web } = owner.spec
  if (second !== undefined)
    throw appInvalid(second.spec.name, `"${name}" already serves a front end`, 'Keep "web" in one app.')
  checkWeb(name, web)
  const root = fileURLToPath(web.dir)
  const site = { root, privateFiles: new PrivateFiles(privatePaths) }
  const unbuilt = new Fault(
    'front-end-unavailable',
    `The front end of "${name}" is not built: it has no index.html`,
    {
      hint: 'Run "npm run build".',
    },
  )
  if (vitePort === undefined && (await findFile(site, '/')) === undefined)
    owner.context.log.warn(`${unbuilt.message} in ${root}. ${unbuilt.hint}`)
  const others = sharing && new OtherBuilds(sharing, site)
  await others?.exchange()

  return async (reply) => {
    const { method, url, headers } = reply.request
    const path = decodedPath(url)
    if ((method !== 'GET' && method !== 'HEAD') || path === undefined || path.startsWith('/api/'))
      return false
    const added = [web.contentSecurityPolicy ?? {}, vitePort === undefined ? {} : viteDirectives(vitePort)]
    reply.header('content-security-policy', policyText(policyDirectives(origins()), added))
    reply.header('referrer-policy', 'same-origin')
    if (vitePort !== undefined) {
      const response = await requestVite(reply, vitePort)
      await reply
        .code(response.statusCode ?? 502)
        .headers(response.headers)
        .send(response)
      return true
    }
    // A navigation to a path without a file belongs to the page's own router.
    const isNavigation =
      path === '/' || (headers.accept?.includes('text/html') === true && extname(path) !== '.html')
    const file =
      (await findFile(site, path)) ??
      others?.find(path) ??
      (isNavigation ? await findFile(site, '/') : undefined)
    if (file === undefined && isNavigation) throw unbuilt
    if (file !== undefined) await sendFile(reply, file)
    return file !== undefined
  }
}

function checkWeb(app: string, { dir, contentSecurityPolicy = {} }: AppWeb): void {
  if (URL.parse(String(dir))?.protocol !== 'file:')
    throw appInvalid(
      app,
      '"web.dir" is not a file URL',
      'Make one with new URL() from the URL of the module, or with pathToFileURL().',
    )
  for (const [name, sources] of Object.entries(contentSecurityPolicy)) {
    if (
      /^[a-z-]+$/.test(name) &&
      Array.isArray(sources) &&
      sources.every((source) => /^[!-+\--:<-~]+$/.test(String(source)))
    )
      continue
    throw appInvalid(
      app,
      `the content security policy's "${name}" is malformed`,
      "Write { 'img-src': ['https://example.com'] }.",
    )
  }
}

function policyText(base: Directives, additions: readonly Directives[]): string {
  const merged = { ...base }
  for (const [name, sources] of additions.flatMap((one) => Object.entries(one))) {
    // A directive that is named no longer falls back to `default-src`.
    const inherited = merged[name] ?? (name.endsWith('-src') ? ["'self'"] : [])
    merged[name] = [...inherited.filter((source) => source !== "'none'"), ...sources]
  }
  return Object.entries(merged)
    .map(([name, sources]) => [name, ...sources].join(' '))
    .join('; ')
}

/** Vite and its plugins use inline scripts, a socket, and a worker that waits for it to return. */
function viteDirectives(port: number): Directives {
  return {
    'script-src': ["'unsafe-inline'"],
    'connect-src': [`ws://127.0.0.1:${port}`],
    'worker-src': ['blob:'],
  }
}

function requestVite({ request }: FastifyReply, port: number): Promise<IncomingMessage> {
  const {
    host: _host,
    cookie: _cookie,
    authorization: _token,
    'content-length': _length,
    ...headers
  } = request.headers
  return new Promise((resolve, reject) => {
    httpRequest({ host: '127.0.0.1', port, method: request.method, path: request.url, headers }, resolve)
      .on('error', reject)
      .end()
  })
}

function decodedPath(url: string): string | undefined {
  try {
    return decodeURIComponent(url.split('?')[0] ?? '')
  } catch {
    return undefined
  }
}
