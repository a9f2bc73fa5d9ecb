// Starts services for tests: in this process, or as real `troupe serve` processes that can be killed and restarted.
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { fileURLToPath } from 'node:url'
import { Fault, startService } from 'troupe'
import { connect } from 'troupe/client'
import { startLocalNodes } from '../../node/cluster/local/local-nodes.ts'
import { LocalProcess } from '../../node/cluster/local/local-process.ts'
import { SystemClock } from '../../node/platform/system/system-clock.ts'
import { freePort } from './programs.ts'
import type { FaultRecord, ServiceOptions } from 'troupe'
import type { LocalNodesOptions } from '../../node/cluster/local/local-nodes.ts'

export const adminToken = 'test-administrator-token'
export const troupeArgs = [
  '--conditions=troupe-source',
  fileURLToPath(new URL('../../troupe.ts', import.meta.url)),
]

function scratchFolder(cleanup: AsyncDisposableStack) {
  return cleanup.adopt(mkdtempSync(join(tmpdir(), 'troupe-serve-')), (path) =>
    rmSync(path, { recursive: true, force: true }),
  )
}

/** Requests are the administrator's unless another token is given. The token `''` is anonymous. */
function apiOf(url: string, token: string, cleanup: AsyncDisposableStack) {
  const request = (path: string, init: RequestInit = {}) => {
    const headers = new Headers(init.headers)
    if (!headers.has('authorization')) headers.set('authorization', `Bearer ${token}`)
    if (typeof init.body === 'string' && !headers.has('content-type'))
      headers.set('content-type', 'application/json')
    return fetch(`${url}${path}`, { ...init, headers })
  }
  return {
    url,
    token,
    fetch: request,
    client: (as = token) => cleanup.use(connect(url, { token: as, connectTimeoutMs: 60_000 })),
    /** Runs a command over HTTP. A stream is collected into an array. */
    async call<T = any>(name: string, input: object = {}, as = token): Promise<T> {
      const response = await request(`/api/v1/commands/${name.replaceAll(' ', '/')}`, {
        method: 'POST',
        headers: { authorization: `Bearer ${as}` },
        body: JSON.stringify(input),
      })
      if (!response.ok) throw Fault.from(((await response.json()) as { error: FaultRecord }).error)
      if (response.headers.get('content-type')?.includes('ndjson') !== true)
        return (await response.json()) as T
      const lines = (await response.text())
        .split('\n')
        .slice(0, -1)
        .map((line) => JSON.parse(line))
      if (lines.at(-1)?.error !== undefined) throw Fault.from(lines.at(-1).error)
      return lines.map(({ data }) => data) as T
    },
  }
}

/** Has no worker threads unless asked. A `data` folder that is passed in is kept, for a restart. */
export async function serveInProcess(options: ServiceOptions = {}) {
  await using starting = new AsyncDisposableStack()
  const data = options.data ?? scratchFolder(starting)
  const http = { listen: '127.0.0.1:0', ...options.http }
  const { node, url, token, loginUrl } = starting.use(
    await startService({ threads: 0, adminToken, ...options, data, http }),
  )
  const cleanup = starting.move()
  const stop = () => cleanup.disposeAsync()
  return { ...apiOf(url, token, cleanup), node, data, loginUrl, stop, [Symbol.asyncDispose]: stop }
}

export interface ProcessOptions {
  /** 1 is a standalone node; more form a cluster of `n1`, `n2` and so on. Default 1. */
  readonly count?: number
  readonly apps?: readonly string[]
  readonly config?: Readonly<Record<string, unknown>>
  readonly args?: readonly string[] | ((name: string) => readonly string[])
  readonly env?: NodeJS.ProcessEnv
  /** Whether each node gets the others as `--cors-origin`. Default true. */
  readonly sharesOrigins?: boolean
  readonly kinds?: LocalNodesOptions['kinds']
}

/** A node keeps its URL and data across restarts. Nodes of a cluster allow each other's origins. */
export async function serveProcesses({
  count = 1,
  apps = [],
  config = {},
  args = [],
  env,
  kinds = {},
  sharesOrigins = true,
}: ProcessOptions = {}) {
  await using starting = new AsyncDisposableStack()
  const folder = scratchFolder(starting)
  const names = Array.from({ length: count }, (_, index) => (count === 1 ? 'local' : `n${index + 1}`))
  const ports = await Promise.all(names.map(freePort))
  const urlOf = (name: string) => `http://127.0.0.1:${ports[names.indexOf(name)]}`
  const outputs = new Map<string, string>()
  const options = {
    folder,
    kinds,
    clock: new SystemClock(),
    env: { ...process.env, TROUPE_THREADS: '1', TROUPE_ADMIN_TOKEN: adminToken, ...env },
    heard: (name: string, _: string, line: string) =>
      void outputs.set(name, `${outputs.get(name) ?? ''}${line}\n`),
    words: (name: string) => [
      'serve',
      `--data=${join(folder, name)}`,
      `--http=${new URL(urlOf(name)).host}`,
      ...names
        .filter((other) => sharesOrigins && other !== name)
        .map((other) => `--cors-origin=${urlOf(other)}`),
      ...apps.map((app) => `--app=${app}`),
      ...Object.entries(config).map(([app, value]) => `--set=${app}=${JSON.stringify(value)}`),
      ...(typeof args === 'function' ? args(name) : args),
    ],
  }
  const processes = count === 1 ? await startAlone(options) : await startLocalNodes(count, options)
  const cleanup = starting.move()
  cleanup.defer(async () => void (await Promise.all(names.map((name) => processes.kill(name)))))
  const nodes = names.map((name) => {
    const data = join(folder, name)
    const serviceFile = (): { pid: number; token: string } =>
      JSON.parse(readFileSync(join(data, 'service.json'), 'utf8'))
    return {
      ...apiOf(urlOf(name), serviceFile().token, cleanup),
      name,
      data,
      pid: () => serviceFile().pid,
      output: () => outputs.get(name) ?? '',
      /** How a stopped node of a cluster has exited, such as `code 0`. */
      exit: () =>
        'nodes' in processes ? processes.nodes.find((node) => node.name === name)?.end : undefined,
      /** SIGKILL. */
      kill: () => processes.kill(name),
      /** SIGTERM. */
      stop: () => processes.end(name),
      /** Stops the process if it is running, and starts it again. */
      async restart() {
        await processes.end(name)
        await processes.start(name)
      },
    }
  })
  const stop = () => cleanup.disposeAsync()
  return { nodes, folder, stop, [Symbol.asyncDispose]: stop }
}

async function startAlone({
  clock,
  env,
  heard,
  words,
}: Required<Pick<LocalNodesOptions, 'clock' | 'env' | 'heard' | 'words'>>) {
  let child: LocalProcess
  const start = (name: string) => {
    child = new LocalProcess({
      name,
      words: words(name),
      clock,
      env,
      heard: (stream, line) => heard(name, stream, line),
      ended() {},
    })
    return child.up()
  }
  await start('local')
  return { start, kill: (_name: string) => child.kill(), end: (_name: string) => child.stop() }
}

/** Runs `troupe` to its end. */
export async function runCli(
  args: readonly string[],
  { input = '', env, cwd }: { input?: string | Uint8Array; env?: NodeJS.ProcessEnv; cwd?: string } = {},
) {
  const child = spawn(process.execPath, [...troupeArgs, ...args], {
    cwd,
    env: { ...process.env, NO_COLOR: '1', ...env },
    timeout: 150_000,
  })
  child.stdin.on('error', () => {}).end(input)
  const [stdout, stderr] = await Promise.all([text(child.stdout), text(child.stderr), once(child, 'close')])
  return { code: child.exitCode, stdout, stderr }
}
