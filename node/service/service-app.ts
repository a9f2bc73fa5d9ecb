// The service's own commands and metrics, declared as an app like any other.
import { Fault } from '../../runtime/faults/fault.ts'
import { defineCommand } from '../apps/app-command.ts'
import { defineApp } from '../apps/app.ts'
import { healthOf } from '../server/http/routes/health-routes.ts'
import { listWaitingRuns, waitingRunsCheckMs } from '../commands/admin/repair/waiting-runs.ts'
import { completeLine, runLine } from './remote-console.ts'
import { serviceCheck } from './doctor/cluster-checks.ts'
import { acknowledgeLoss } from './doctor/lost-writes.ts'
import { ownedShards } from './owned-shards.ts'
import { recoveryMetrics, startRecovery } from './recovery/recovery.ts'
import { revert } from './recovery/revert.ts'
import { takeBackup } from './recovery/take-backup.ts'
import { expiryMetric, nextExpiries } from './doctor/expiries.ts'
import type { ServiceOptions } from './service-options.ts'
import type { Node } from '../node.ts'
import type { App, AppMetric } from '../apps/app.ts'
import type { Listener } from '../server/http/listener.ts'
import type { SocketServer } from '../server/http/sockets/socket-server.ts'

export interface ServiceAppDeps {
  readonly node: Node
  readonly backup: ServiceOptions['backup']
  readonly listener: Listener
  readonly version: string
  readonly tlsCert?: string | undefined
  sockets(): SocketServer | undefined
  createLoginUrl(): string
}

/** @param hasOwnRevert an app has a command of that name, which it keeps */
export function serviceApp(deps: ServiceAppDeps, hasOwnRevert = false): App {
  const status = defineCommand({
    name: 'service status',
    summary: "Show the service's health and its apps.",
    role: 'view',
    http: { method: 'GET', path: '/service' },
    run: (_, { node }) => ({
      node: node.name,
      status: healthOf(node),
      version: deps.version,
      url: deps.listener.url,
      uptimeSeconds: Math.round(process.uptime()),
      apps: node.apps.running.map(({ spec }) => ({ name: spec.name, summary: spec.summary })),
    }),
  })
  const login = defineCommand({
    name: 'service login',
    summary: 'Create a one-time URL that logs a browser in as the administrator.',
    details: 'Requires the administrator token, because that login is exempt from policies and revocation.',
    role: 'admin',
    run(_, { caller }) {
      if (caller.kind === 'system') return deps.createLoginUrl()
      throw new Fault('login-forbidden', 'Cannot create a login URL without the administrator token', {
        hint: "Log in with your own account, or run the command with --data on the node's machine.",
      })
    },
  })
  return defineApp({
    name: 'service',
    summary: 'Serve the HTTP and WebSocket API.',
    async start(app) {
      void listWaitingRuns(deps.node)
      app.upkeep(waitingRunsCheckMs, 'list the runs that wait for an operator', () =>
        listWaitingRuns(deps.node),
      )
      return { ...(await startRecovery(deps.node, app, deps.backup)), tlsCert: deps.tlsCert }
    },
    commands: [
      status,
      ...(hasOwnRevert ? [] : [revert]),
      ownedShards,
      serviceCheck,
      acknowledgeLoss,
      takeBackup,
      login,
      runLine,
      completeLine,
    ],
    metrics: async ({ state }) => [
      ...httpMetrics(deps.listener, deps.sockets()),
      ...recoveryMetrics(state),
      expiryMetric(await nextExpiries(deps.node, deps.tlsCert)),
    ],
    async erase({ path, isSubtree }, { state }) {
      if (isSubtree) await state.backup?.recordErasure(path)
      return false
    },
  })
}

function httpMetrics({ counts }: Listener, sockets: SocketServer | undefined): AppMetric[] {
  const byStatus = [2, 3, 4, 5].map((digit) => ({
    labels: { status: `${digit}xx` },
    value: counts.completed[digit] ?? 0,
  }))
  return [
    {
      name: 'troupe_http_requests_total',
      help: 'Completed HTTP requests.',
      type: 'counter',
      values: byStatus,
    },
    {
      name: 'troupe_http_active_requests',
      help: 'Requests in progress.',
      type: 'gauge',
      values: [{ value: counts.active }],
    },
    {
      name: 'troupe_http_worker_connections',
      help: 'Always 0: the main thread serves all HTTP connections.',
      type: 'gauge',
      values: [{ value: 0 }],
    },
    {
      name: 'troupe_websockets',
      help: 'Open WebSockets.',
      type: 'gauge',
      values: [{ value: sockets?.count ?? 0 }],
    },
    {
      name: 'troupe_websockets_dropped_total',
      help: 'Clients dropped for reading too slowly.',
      type: 'counter',
      values: [{ value: sockets?.dropped ?? 0 }],
    },
  ]
}
