// `troupe serve`: runs a service until a termination signal, then drains it.
import { once } from 'node:events'
import { flushCompileCache } from 'node:module'
import { Fault } from '../../runtime/faults/fault.ts'
import { hasTrait } from '../../runtime/faults/declaration.ts'
import { logOf } from '../apps/apps.ts'
import { program } from '../service/program.ts'
import { envelope } from '../commands/framework/format/envelope.ts'
import { helpPage } from '../commands/framework/format/help-page.ts'
import { Style } from '../commands/framework/format/style.ts'
import { readArguments } from '../console/parser/arguments.ts'
import { loadConfiguration } from '../service/configuration.ts'
import { recordLostWrites } from '../service/doctor/lost-writes.ts'
import { variablesIn } from '../service/env-file.ts'
import { defaultDataFolder, serviceOptionsOf, settingTable } from '../service/settings.ts'
import { serviceFailure, stopFailed } from '../service/service-failure.ts'
import { stopTimeoutMsDefault } from '../cluster/shutdown/budgets.ts'
import { isOnVolume, requireVolume } from '../service/volume-check.ts'
import { startService } from '../service/start-service.ts'
import { count, file, option } from '../commands/framework/parameters.ts'
import { checkNodeCount, serveNodes } from './serve-nodes.ts'
import { sharedPortStarter } from './shared-port/child.ts'
import { noteProjectFile } from './unknown-command.ts'
import { limitHeapGrowth } from '../platform/memory/worker-limits.ts'
import { omittedFolders } from '../stores/backup/app-folders.ts'
import type { AnySignature } from '../commands/framework/signature.ts'
import type { Token } from '../console/parser/tokens.ts'
import type { Service, ServiceOptions } from '../service/service-options.ts'

const { stdout, stderr, env } = process
const { config, set, color, noColor } = program.parameters
const envFile = option(file('file of environment variables; those that are set already are kept'))
const nodes = option(
  count('run a cluster of this many processes on this machine; with --store they share the port', {
    min: 2,
    max: 20,
  }),
)

export const serve: AnySignature = {
  name: 'troupe serve',
  summary: 'Run a node as a service, with the HTTP API and the inspector, until SIGTERM.',
  details:
    'Each option but --nodes and --env-file is also a key of the --config file and a variable, such as TROUPE_TLS_CERT. TROUPE_ADMIN_TOKEN sets the bearer token; without it, a one-time login URL is printed.',
  risk: 'high',
  role: 'admin',
  parameters: { config, set, envFile, ...settingTable, nodes, color, noColor },
  examples: ['troupe serve --app ./shop.ts --data ./data', 'troupe serve --config troupe.yaml'],
}

/** Returns the exit code. @throws {Fault} if the service cannot start */
export async function runServe(args: readonly Token[], signal: AbortSignal): Promise<number> {
  const { values, isHelp, isJson } = await readArguments(serve, args)
  if (isHelp) {
    stdout.write(`${helpPage(serve, new Style({ env, isTerminal: stdout.isTTY }))}\n`)
    return 0
  }
  const { color: _color, noColor: _noColor, nodes: nodeCount, envFile: variablesFile, ...flags } = values
  if (typeof variablesFile === 'string') Object.assign(env, variablesIn(variablesFile))
  noteProjectFile(flags['config'])
  const { settings, ...appConfig } = await loadConfiguration(flags, env)
  checkNodeCount(nodeCount as number | undefined, settings)
  requireVolume({ ...settings, data: settings.data ?? settings.cluster ?? defaultDataFolder }, env)
  if (typeof nodeCount === 'number') {
    const run =
      settings.store === undefined ? serveNodes : (await import('./shared-port/parent.ts')).serveOnSharedPort
    return run(nodeCount, { ...flags, json: isJson }, settings, signal)
  }
  const start = sharedPortStarter(signal) ?? startService
  const served = serviceOptionsOf(settings, env)
  const options = { ...served, ...appConfig, http: { ...served.http, showsBugs: false } }
  // A parent with an IPC channel owns this process; see local-process.ts.
  const stopRequested = Promise.race([signal.aborted || once(signal, 'abort'), once(process, 'disconnect')])
  const waiting = setTimeout(() => {
    if (options.cluster !== undefined)
      stderr.write('Waiting for a majority of the cluster and for the apps to start\n')
  }, 10_000)
  let service = await Promise.race([start(options), stopRequested.then(() => undefined)])
  clearTimeout(waiting)
  if (service === undefined) return 0
  let log = logOf(service.node, 'service')
  process.on('uncaughtException', (error) => {
    const { message } = Fault.wrap(error, 'handler-failed', 'A callback failed outside any handler')
    log.error(message, { stack: Error.isError(error) ? error.stack : undefined })
  })
  // The parent of a shared port announces all of its nodes.
  if (start === startService) stdout.write(`${announcement(service, options, isJson)}\n`)
  if (options.store === undefined && mayLackStore(served.data))
    log.warn(
      `The data is in ${served.data}, not in PostgreSQL. In a container, set TROUPE_STORE or mount a volume there, or the data ends with it.`,
    )
  if (options.holdWork === true)
    log.warn(
      'The node holds its stored work, and uploads no backup. Start it without --hold-work to run that work.',
    )
  else if (options.backup !== undefined)
    for (const what of await omittedFolders(service.node))
      log.warn(`The backup leaves out these files: ${what}`)
  process.send?.('up')
  // A service that is killed would otherwise never write it.
  flushCompileCache()
  // This comes after the start, because V8 rejects all cached code once one of its flags has changed.
  limitHeapGrowth()
  for (;;) {
    service.node.stopTimeoutMs ??= stopTimeoutMsDefault
    const failure = await serviceFailure(service, stopRequested)
    if (failure === undefined) break
    const noticedMs = Date.now()
    const isStopped = await stopFailed(service)
    if (!isStopped || failure.code !== 'store-rolled-back') {
      stderr.write(`Exiting for a restart: ${failure.message}\n`)
      return 1
    }
    // A new node in this process has none of the actors, projections and caches that were ahead of the database.
    const again: ServiceOptions = { ...options, adminToken: service.token }
    service = await Promise.race([start(again), stopRequested.then(() => undefined)])
    if (service === undefined) return 0
    log = logOf(service.node, 'service')
    try {
      await recordLostWrites(service.node, failure, noticedMs)
    } catch (error) {
      log.error(
        Fault.wrap(error, 'store-failed', 'Cannot record the lost writes for "troupe doctor"').message,
      )
    }
    log.warn(`Rejoined at ${service.url} after PostgreSQL lost recent writes`)
  }
  log.info('Draining')
  await service.stop()
  return 0
}

/** A project's image sets `TROUPE_BASE_CONFIG`. */
function mayLackStore(data: string): boolean {
  const isInImage = env['TROUPE_BASE_CONFIG'] !== undefined
  return env['TROUPE_STORE'] === '' || (isInImage && env['TROUPE_VOLUME'] !== 'none' && !isOnVolume(data))
}

/** 2 if the settings or the code must change, so that a supervisor stops restarting; otherwise 1. */
export function startExitCode(error: unknown): number {
  return Fault.is(error) && hasTrait(error, 'settings') ? 2 : 1
}

function announcement(
  { node, url, loginUrl }: Service,
  { adminToken, data, store }: ServiceOptions,
  isJson: boolean,
): string {
  const apps = node.apps.running.map(({ spec }) => spec.name)
  const login = adminToken === undefined ? loginUrl : undefined
  if (isJson)
    return envelope('serve', Date.now(), { data: { node: node.name, url, loginUrl: login, data, apps } })
  const lines = [
    `Node ${node.name} runs ${apps.join(', ')}; data in ${store === undefined ? data : 'PostgreSQL'}`,
    `Listening on ${url}`,
  ]
  if (login !== undefined) lines.push(`Log in (works once): ${login}`)
  return lines.join('\n')
}
