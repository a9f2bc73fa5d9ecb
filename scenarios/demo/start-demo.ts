// Starts the demo's nodes, restarts one that is killed, and seeds the families.
import { join } from 'node:path'
import { randomBytes } from 'node:crypto'
import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import { setMaxListeners } from 'node:events'
import { setTimeout as sleep } from 'node:timers/promises'
import { connect } from 'troupe/client'
import { loadFamilies } from './families.ts'
import { fileURLToPath } from 'node:url'
import { openFolder } from './demo-folder.ts'
import { recordedRequest, startRecording } from './recording.ts'
import { settingsOf } from './model.ts'
import { startLocalNodes } from '../../node/cluster/local/local-nodes.ts'
import { startProxy } from './proxy.ts'
import { SystemClock } from '../../node/platform/system/system-clock.ts'
import { webFolder } from '../../node/inspector/web-build.ts'
import type { DemoContext } from 'troupe'
import type { DemoModel } from './model.ts'
import type { Family } from './families.ts'

export interface DemoOptions {
  readonly nodeCount: 1 | 3
  /** Default: a temporary folder, which is deleted at the end. */
  readonly folder?: string | undefined
  readonly port: number
  readonly only?: readonly string[] | undefined
  readonly model?: DemoModel | undefined
  readonly signal: AbortSignal
  readonly log: (line: string) => void
}

export interface Demo extends AsyncDisposable {
  readonly loginUrl: string
  readonly token: string
  /** Resolves when every family has been seeded or has reported its failure. */
  readonly seeded: Promise<unknown>
}

const restartDelayMs = 20_000
const appFile = fileURLToPath(new URL(`./app-entry.${import.meta.url.slice(-2)}`, import.meta.url))

export async function startDemo(options: DemoOptions): Promise<Demo> {
  const { nodeCount, port, only, log, signal: interrupted } = options
  await using starting = new AsyncDisposableStack()
  const stopping = new AbortController()
  const signal = AbortSignal.any([interrupted, stopping.signal])
  setMaxListeners(0, signal)
  const { path: folder } = starting.use(await openFolder(options.folder))
  const token = process.env['TROUPE_ADMIN_TOKEN'] ?? randomBytes(16).toString('hex')
  const ports = new Map<string, number>()
  const url = await startProxy(port, () => ports.values().next().value, signal)
  const [{ families, missing }] = await Promise.all([loadFamilies(only, folder, signal), webFolder()])
  for (const [name, command] of Object.entries(missing))
    log(`${name} is left out. To add it, run: ${command}`)
  const isRecorded = options.model === undefined && families.some(({ name }) => name === 'agents')
  const model = isRecorded ? await startRecording(signal) : options.model
  const demo = { tour: { nodeCount, missing, recorded: isRecorded ? recordedRequest : undefined } }
  const settings = { ...settingsOf(families, model), demo }

  const restart = async (name: string): Promise<void> => {
    log(`${name} is down; restarting it in ${restartDelayMs / 1_000} s`)
    if (await pause(restartDelayMs, signal)) await nodes.start(name)
  }
  const nodes = await startLocalNodes(nodeCount, {
    folder,
    signal,
    clock: new SystemClock(),
    env: { ...process.env, TROUPE_ADMIN_TOKEN: token },
    words: (name) => serveArguments(join(folder, name), families, settings),
    changed({ name, status, pid }) {
      if (signal.aborted) return
      if (status === 'up') {
        ports.set(name, httpPortOf(join(folder, name)))
        log(`${name} is up (process ${pid})`)
      } else if (ports.delete(name)) restart(name).catch((error: unknown) => log(String(error)))
    },
  })
  // Temporary data is deleted next, so there is nothing to drain.
  starting.defer(async () => {
    if (options.folder === undefined) await Promise.all(nodes.nodes.map(({ name }) => nodes.kill(name)))
    else await nodes.stop()
  })
  starting.defer(() => stopping.abort())

  const client = starting.use(connect(url, { token }))
  const call = async <T>(name: string, input: object = {}): Promise<T> =>
    (await client.call(name, { ...input }, { signal })) as T
  await call('demo open')
  // A viewer from the start, so that the charts have a history when the page opens.
  void repeat(1_000, signal, async () => {
    for await (const _ of client.stream('inspector cluster', {}, { signal }));
  })
  const login = new URL(await call<string>('service login'))
  const seeded = Promise.all(families.map((family) => seedFamily(family, { url, token, signal, call }, log)))
  const cleanup = starting.move()
  return {
    token,
    seeded,
    loginUrl: `${url}${login.pathname}${login.search}#/tour`,
    [Symbol.asyncDispose]: () => cleanup.disposeAsync(),
  }
}

function serveArguments(data: string, families: readonly Family[], settings: object): string[] {
  return [
    'serve',
    `--data=${data}`,
    '--http=127.0.0.1:0',
    '--threads=1',
    '--history-keep=1h',
    `--app=${appFile}`,
    ...families.map(({ name }) => `--app=${name}`),
    ...Object.entries(settings).map(([name, config]) => `--set=${name}=${JSON.stringify(config)}`),
  ]
}

function httpPortOf(data: string): number {
  const { url } = JSON.parse(readFileSync(join(data, 'service.json'), 'utf8')) as { url: string }
  return Number(new URL(url).port)
}

async function seedFamily(
  { name, dataDir, seed, start }: Family,
  context: Omit<DemoContext, 'dataDir' | 'every'>,
  log: DemoOptions['log'],
): Promise<void> {
  const { signal } = context
  const report = (what: string, error: unknown): void => {
    if (!signal.aborted) log(`${name}: ${what}: ${(error as Error).message}`)
  }
  // A given folder keeps the samples, and what the visitor has made of them.
  const marker = join(dataDir, 'seeded')
  const own: DemoContext = {
    ...context,
    dataDir,
    every: (pauseMs, task) => void repeat(pauseMs, signal, task, (error) => report('retrying', error)),
  }
  try {
    if (!existsSync(marker)) await seed?.(own)
    writeFileSync(marker, '')
    await start?.(own)
    log(`${name} is ready`)
  } catch (error) {
    report('seeding failed', error)
  }
}

/** Reports only the first of consecutive failures. */
async function repeat(
  pauseMs: number,
  signal: AbortSignal,
  task: () => unknown,
  report?: (error: unknown) => void,
): Promise<void> {
  let isFailing = false
  while (await pause(pauseMs, signal)) {
    try {
      await task()
      isFailing = false
    } catch (error) {
      if (!isFailing) report?.(error)
      isFailing = true
    }
  }
}

/** False if the demo ends first. */
function pause(ms: number, signal: AbortSignal): Promise<boolean> {
  return sleep(ms, true, { signal }).catch(() => false)
}
