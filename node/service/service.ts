// Starts and stops a service: the listener, the node with its apps, and the API.
import { Ask } from '../../runtime/messaging/ask.ts'
import { configInvalid } from '../apps/app-config.ts'
import { logOf } from '../apps/apps.ts'
import { openFrontEnd } from '../server/front-end/front-end.ts'
import { NodeOrigins } from '../server/front-end/node-origins.ts'
import { familyModule } from '../platform/modules/families.ts'
import { Authenticator, randomToken } from '../server/http/login/authenticator.ts'
import { certificateLoader, certificatePollMs } from '../server/http/certificate-renewal.ts'
import { EndedSessions } from '../server/http/login/ended-sessions.ts'
import { openHttpServer } from '../server/http/http-server.ts'
import { Listener } from '../server/http/listener.ts'
import { createSharedLoginCode } from '../server/http/login/peer-login.ts'
import { inspectorApp } from '../inspector/app.ts'
import { pendingCopiesOf } from '../cluster/mirrors/catch-up/initial-copies.ts'
import { openNode } from '../start-node.ts'
import { telemetryApp } from '../server/telemetry/app.ts'
import { packageVersion } from '../platform/version.ts'
import { ClientMoves } from '../cluster/shutdown/client-moves.ts'
import { namesPerLogLine } from '../cluster/shutdown/shutdown.ts'
import { privatePathsOf } from './private-paths.ts'
import { serviceApp } from './service-app.ts'
import { removeServiceFile, writeServiceFile } from './service-file.ts'
import { Fault } from '../../runtime/faults/fault.ts'
import { temporaryFolder } from './temporary-folder.ts'
import { ServerSpans } from '../server/telemetry/server-spans.ts'
import type { HttpServer } from '../server/http/http-server.ts'
import type { Node } from '../node.ts'
import type { TraceExport } from '../server/telemetry/trace-export.ts'
import type { Recovery } from './recovery/recovery.ts'
import type { Service, ServiceOptions } from './service-options.ts'

/** How long a service's worker may block. Replacing it resets its other actors, so only a stuck one should be. */
export const serviceStallMsDefault = 30_000

/** What `troupe dev` keeps across reloads. */
export interface DevContext {
  readonly listener: Listener
  readonly loginCode: string
  readonly vitePort: number | undefined
}

/** A node's part of a port that several nodes share. */
export interface SharedPort {
  readonly listener: Listener
  untilSiblingsDrained(this: void): Promise<void>
}

export async function openService(
  options: ServiceOptions,
  dev?: DevContext,
  shared?: SharedPort,
): Promise<Service> {
  const {
    http = {},
    adminToken: token = randomToken(),
    apps = [],
    backup,
    temporary,
    ...nodeOptions
  } = options
  const { cluster, store } = options
  const folder = options.data ?? (temporary === true ? undefined : cluster?.folder)
  if ((folder ?? store) === undefined && temporary !== true) throw dataUnnamed()
  if (!/^[!-~]+$/.test(token))
    throw configInvalid('adminToken', 'expected ASCII characters without spaces', {})
  // Undone in reverse order, on a failed start as on a stop.
  await using cleanup = new AsyncDisposableStack()
  const listener = cleanup.adopt((dev ?? shared)?.listener ?? (await Listener.open(http)), (open) =>
    open.close(),
  )
  if (dev === undefined) listener.holdRequests()
  const { url } = listener
  const data = folder ?? (await temporaryFolder(cleanup))
  const identity = familyModule('identity') === undefined ? [] : ['identity']
  const node = cleanup.use(
    await openNode(
      {
        threads: 'auto',
        latencies: true,
        threadStallMs: serviceStallMsDefault,
        ...nodeOptions,
        ...(cluster && { cluster: { ...cluster, tunnels: listener } }),
        ...(typeof store === 'object' && { store: { ...store, tunnels: listener } }),
        data,
        apps: [...identity, ...apps],
      },
      { requiresListing: (folder ?? store) !== undefined },
    ),
  )
  // A reload must not wait for running work.
  if (dev !== undefined) node.stopTimeoutMs = undefined
  const clients = cleanup.adopt(new ClientMoves(listener, node.runtime.host.clock, node.cluster), (open) =>
    open.close(),
  )
  const version = packageVersion()
  const endedSessions = new EndedSessions(data, node.cluster?.settings)
  const authenticator = new Authenticator(node.apps.access, token, endedSessions, node.runtime.host.clock)
  const createLoginUrl = (): string =>
    `${url}/login?code=${shared && node.cluster ? createSharedLoginCode(authenticator, node.cluster) : authenticator.createLoginCode()}`
  let server: HttpServer | undefined = undefined
  const context = await node.apps.add(
    serviceApp(
      {
        node,
        backup: node.isHoldingWork ? undefined : backup,
        listener,
        version,
        tlsCert: http.tlsCert,
        createLoginUrl,
        sockets: () => server?.sockets,
      },
      node.apps.commands.some(({ name }) => name === 'revert'),
    ),
  )
  if (node.cluster !== undefined) context.upkeep(1_000, 'share ended sessions', () => endedSessions.publish())
  // Without this, a first probe long after the start could take another node's copies for this start's.
  if (node.cluster !== undefined)
    context.upkeep(1_000, 'check the copies', () => void (node.cluster && pendingCopiesOf(node.cluster)))
  if (http.tlsCert !== undefined && http.tlsKey !== undefined)
    context.upkeep(
      certificatePollMs,
      'load a renewed certificate',
      certificateLoader(listener.server, http.tlsCert, http.tlsKey, context.log),
    )
  await node.apps.add(inspectorApp)
  await node.apps.add(telemetryApp)
  const { traces } = node.apps.stateOf<{ traces: TraceExport | undefined }>('telemetry')
  checkConfiguredApps(node, options)
  if (dev !== undefined) authenticator.createLoginCode(dev.loginCode)
  const nodeOrigins = new NodeOrigins()
  const origins = (): string[] => [...new Set([...(http.corsOrigins ?? []), ...nodeOrigins.all])]
  const frontEnd = await openFrontEnd(node.apps.running, {
    origins,
    vitePort: dev?.vitePort,
    privatePaths: privatePathsOf({ ...options, data }),
    sharing: node.cluster && context,
  })
  if (frontEnd !== undefined && node.cluster !== undefined)
    await nodeOrigins.share(context, listener.publicUrl)
  server = cleanup.adopt(
    await openHttpServer({
      node,
      options: http,
      version,
      listener,
      clients,
      authenticator,
      origins,
      frontEnd,
      traces: new ServerSpans(traces),
      nodeUrls: frontEnd && (() => nodeOrigins.all),
    }),
    (open) => open.close(),
  )
  await node.apps.untilServing()
  listener.releaseRequests()
  await writeServiceFile(data, { url, token, pid: process.pid })
  cleanup.defer(async () => {
    const unfinished = await node.beginTimedStop().stopService({
      gate: listener,
      clients,
      closePort: () => listener.stopAccepting(),
      untilSiblingsDrained: shared?.untilSiblingsDrained,
    })
    if (unfinished > 0) logOf(node, 'http').warn(unfinishedRequestsText(node, unfinished))
    if (node.cluster === undefined) await (context.state as Recovery).backup?.finish()
    await removeServiceFile(data)
  })
  const shutdown = cleanup.move()
  let stopped: Promise<void> | undefined
  const stop = (): Promise<void> => (stopped ??= shutdown.disposeAsync())
  return {
    node,
    url,
    token,
    loginUrl: createLoginUrl(),
    mount: server.mount,
    stop,
    [Symbol.asyncDispose]: stop,
  }
}

/** Catches a misspelled app name. Built-in apps that are not loaded may be configured, so that nodes can share a file. */
function checkConfiguredApps(node: Node, { config = {}, configSources = {} }: ServiceOptions): void {
  const unknown = Object.keys(config).find((name) => !node.apps.has(name) && familyModule(name) === undefined)
  if (unknown !== undefined) throw configInvalid(unknown, 'no app of that name is loaded', configSources)
}

/** The warning about requests that a stop cuts. It names the asks that this node's main thread still waits for. */
function unfinishedRequestsText({ runtime }: Node, count: number): string {
  const asks = runtime.host.timers.entries.filter((entry) => entry instanceof Ask)
  const names = [...new Set(asks.map(({ receiver, name }) => `${receiver} (${name})`))]
  const more = names.length > namesPerLogLine ? ` and ${names.length - namesPerLogLine} more` : ''
  const awaited =
    names.length === 0 ? '' : `; no reply yet from ${names.slice(0, namesPerLogLine).join(', ')}${more}`
  return `Stopping with ${count} requests still in progress${awaited}`
}

function dataUnnamed(): Fault {
  return new Fault(
    'config-invalid',
    'Cannot start the service: it has no data, store or cluster to keep its writes in',
    {
      hint: "Name a folder with { data: './data' }, or pass { temporary: true } for one that is deleted at the stop.",
    },
  )
}
