// The process of one version under `troupe dev`. It imports Troupe in advance, and the app when it is told to.
import { enableCompileCache } from 'node:module'
import { inspect } from 'node:util'
import { Fault } from '../../../runtime/faults/fault.ts'
import { invariant } from '../../../runtime/base/invariant.ts'
import { Listener } from '../../server/http/listener.ts'
import { familyModule } from '../../platform/modules/families.ts'
import { onImportedFile } from '../../platform/modules/imported-files.ts'
import { registerModuleHooks } from '../../platform/modules/module-hooks.ts'
import { warmUpCompiler } from '../../platform/modules/typescript/compile.ts'
import { loadConfiguration } from '../../service/configuration.ts'
import { checkApps } from '../../service/doctor/startup-checks.ts'
import { devVariables } from '../../service/env-file.ts'
import { serviceOptionsOf } from '../../service/settings.ts'
import { listenForDebugger } from './debug-address.ts'
import { stampOf } from './file-watcher.ts'
import { findingLines } from '../../apps/release-check/findings.ts'
import { preventExitDeadlock } from '../../platform/system/garbage-collector.ts'
import { hideSqliteWarning } from '../../platform/sqlite-warning.ts'
import { programObservers } from '../../platform/resources/program-disposal.ts'
import type { Socket } from 'node:net'
import type { Service, ServiceOptions } from '../../service/service-options.ts'
import type { DevSession, Report, Request, Started } from './protocol.ts'

let loaded: { readonly session: DevSession; readonly options: ServiceOptions } | undefined
let running: { readonly service: Service; readonly listener: Listener } | undefined
let closeDebugPort: (() => void) | undefined

enableCompileCache()
hideSqliteWarning()
registerModuleHooks()
programObservers.add((pid, isRunning) => report({ type: 'program', pid, isRunning }))
const preloaded = Promise.all([
  import('../../service/service.ts'),
  import('../../service/settings-schema.ts'),
  import('../../journal/system-journal.ts'),
  import('../../commands/built-in/registry.ts'),
  import('../../commands/framework/dispatch/execute.ts'),
  import(familyModule('identity') ?? 'troupe'),
])
/** Cancelled if the app is wanted first, as it is at the start of `troupe dev`. */
const warmUp = setTimeout(warmUpCompiler, 1_000)

function report(message: Report): void {
  if (process.connected) process.send?.(message)
}

/** Imports the apps and validates their configuration, without opening the data folder. */
async function load(session: DevSession): Promise<undefined> {
  clearTimeout(warmUp)
  await preloaded
  onImportedFile((path) => report({ type: 'file', path, stamp: stampOf(path) }))
  Object.assign(
    process.env,
    devVariables(session.envFile, (warning) => process.stderr.write(`${warning}\n`)),
  )
  const { settings, ...appConfig } = await loadConfiguration(session.flags, process.env)
  // One thread starts fastest, and strict mode reports the payloads that could not cross threads.
  const defaults = { threads: settings.threads ?? '0', strict: true }
  const served = serviceOptionsOf({ ...settings, ...defaults }, process.env)
  const options = {
    ...served,
    ...appConfig,
    http: { ...served.http, showsBugs: true },
    adminToken: session.adminToken,
  }
  await checkApps(options)
  loaded = { session, options }
}

async function start(): Promise<Started> {
  invariant(loaded !== undefined, 'a version is loaded before it starts')
  const [{ openService }] = await preloaded
  const { session, options } = loaded
  closeDebugPort = session.debugAddress && listenForDebugger(session.debugAddress)
  const listener = await Listener.open({ ...options.http, listen: '127.0.0.1:0' }, session.address)
  const service = await openService(options, { ...session, listener })
  running = { service, listener }
  void checkData(service)
  return {
    url: service.url,
    apps: service.node.apps.specs.map(({ name }) => name),
    hasFrontEnd: service.node.apps.specs.some(({ web }) => web !== undefined),
    hasThreads: options.threads !== 0,
    isInspected: process.features.inspector && process.getBuiltinModule('node:inspector').url() !== undefined,
  }
}

/** Runs `troupe check` beside the service, so that a reload does not wait for it. */
async function checkData({ node }: Service): Promise<void> {
  const { durability, clock } = node.runtime.host
  if (durability === undefined) return
  try {
    const { checkRelease } = await import('../../apps/release-check/check-release.ts')
    const store = { ...durability, indexes: await node.queries.database() }
    const findings = await checkRelease(node.definitions, [store], { clock })
    const lines = findingLines(
      findings.filter(({ example, type }) => example !== undefined && type !== '(actors)'),
    )
    if (lines.length > 0)
      process.stderr.write(`This version and the stored data differ:\n${lines.join('\n')}\n`)
  } catch (error) {
    if (running !== undefined) process.stderr.write(`Cannot check the stored data: ${inspect(error)}\n`)
  }
}

async function stop(): Promise<undefined> {
  const service = running?.service
  running = undefined
  closeDebugPort?.()
  await service?.stop()
}

process.on('message', (request: Request, socket) => {
  if (request.type === 'connection') {
    if (socket !== undefined) running?.listener.server.emit('connection', socket as Socket)
    return
  }
  if (request.type === 'ping') {
    report({ type: 'done' })
    return
  }
  const result = request.type === 'load' ? load(request.session) : request.type === 'start' ? start() : stop()
  result.then(
    (started) => report({ type: 'done', started }),
    (error: unknown) =>
      report({ type: 'failed', fault: Fault.wrap(error, 'start-failed', 'Cannot start the app').toJSON() }),
  )
})
process.on('uncaughtException', (error) =>
  process.stderr.write(`A callback failed outside any handler: ${inspect(error)}\n`),
)
// A terminal signals the whole process group. The parent stops this process, or its exit does.
for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.on(signal, () => {})
preventExitDeadlock()
process.on('disconnect', () => void stop().finally(() => process.exit(0)))
