// The pipelines app.
import { defineApp, Fault, param } from 'troupe'
import { isRecord } from '../data/json.ts'
import { entities, removeStaleFiles } from '../orchestration/engine.ts'
import { replicaActor } from '../orchestration/replica-actor.ts'
import { alertCommand } from './alert-command.ts'
import { followLedger, queueAuditEvent } from './audit-export.ts'
import { connectorCommands } from './connector-commands.ts'
import { addFileRoutes } from './file-routes.ts'
import { pipelineMetrics } from './metrics.ts'
import { pipelineCommands } from './pipeline-commands.ts'
import { roles } from './project-command.ts'
import { replicaCommands } from './replica-commands.ts'
import { resultsCommand } from './results.ts'
import { runCommands } from './run-commands.ts'
import { addWebhookRoute, webhookCommand } from './webhooks.ts'
import { parseAlertTargets } from '../../shared/alerts/targets.ts'
import { join } from 'node:path'
import type { PipelineState } from '../orchestration/pipeline-state.ts'
import type { App } from 'troupe'
import type { EventExport } from '../execution/environment.ts'

const isExport = (value: unknown): boolean =>
  isRecord(value) && ['run', 'task', 'audit'].includes(value['events'] as string)

export const app: App = defineApp({
  name: 'pipelines',
  summary: 'Run data pipelines on a schedule across the cluster.',
  requires: ['identity', 'ledger'],
  entities: [...entities, replicaActor],
  roles,
  config: {
    files: param.option(
      param.text('the folder with a subfolder of files for each project; shared in a cluster'),
    ),
    artifacts: param.option(
      param.text('where task results are stored: a folder that the nodes share, or s3:CONNECTION'),
    ),
    artifactRuns: param.optionOr(
      param.count('runs of each pipeline whose rows are kept', { min: 1, max: 500 }),
      10,
    ),
    backup: param.optional(
      param.flag("include the projects' files and the stored rows in backups; default true"),
    ),
    alerts: param.option(param.json<unknown[]>('webhook, Slack or SMTP targets for failed and unusual runs')),
    url: param.option(param.text("the inspector's address, for the links in alerts")),
    exports: param.option(param.json<EventExport[]>('sinks for run, task and audit events')),
  },
  folders: ({ config, dataDir }) =>
    (['files', 'artifacts'] as const)
      .map((name) => ({
        name,
        path: config[name] ?? join(dataDir, name),
        isIncluded: config.backup,
        leftOut:
          'the uploaded files, reports and stored rows of pipelines; set pipelines.backup=true to include them',
      }))
      .filter(({ path }) => !path.startsWith('s3:')),
  async checkState(type, state, { config: { files }, dataDirs }) {
    if (type !== 'pipeline') return []
    const roots = typeof files === 'string' ? [files] : dataDirs.map((folder) => join(folder, 'files'))
    return (await import('./stored-files-check.ts')).undecodableSources(state as PipelineState, roots)
  },
  start(context) {
    const { config, dataDir, cluster, log } = context
    const { exports = [], artifacts, alerts } = config
    if (alerts !== undefined) parseAlertTargets(alerts)
    if (!Array.isArray(exports) || !exports.every(isExport)) {
      throw new Fault(
        'config-invalid',
        'pipelines.exports must be a list of sinks with events: run, task or audit',
        {
          hint: 'Write for example [{events: "run", connection: "bus", topic: "runs"}].',
        },
      )
    }
    if (!cluster.isStandalone && artifacts === undefined) {
      log.warn(
        'Set pipelines.artifacts and pipelines.files to shared storage, or tasks cannot read results from other nodes',
      )
    }
    removeStaleFiles(dataDir)
    followLedger(context)
  },
  audit: (event, context) => queueAuditEvent(event, context),
  commands: [
    ...pipelineCommands,
    ...runCommands,
    resultsCommand,
    webhookCommand,
    alertCommand,
    ...connectorCommands,
    ...replicaCommands,
  ],
  routes(http, context) {
    addWebhookRoute(http, context)
    void http.register(async (scope) => addFileRoutes(scope, context))
  },
  metrics: pipelineMetrics,
  pages: [
    {
      id: 'pipelines',
      title: 'Pipelines',
      role: 'user',
      icon: 'M3 4h18l-7 9v8l-4-3v-5z',
      isListed: (held) => held.has('pipeline-viewer'),
    },
    {
      id: 'pipeline-reports',
      title: 'Reports',
      role: 'user',
      icon: 'M4 4v16h16M9 16v-5M14 16V7M19 16v-3',
      isListed: (held) => held.has('pipeline-result-reader'),
    },
    {
      id: 'replicas',
      title: 'Replicas',
      role: 'user',
      icon: 'M9 9h12v12H9zM5 15H3V3h12v2',
      isListed: (held) => held.has('pipeline-viewer'),
    },
    {
      id: 'connectors',
      title: 'Connectors',
      role: 'user',
      icon: 'M9 2v5M15 2v5M6 7h12v4a6 6 0 0 1-12 0zM12 17v5',
      isListed: (held) => held.has('pipeline-viewer'),
    },
  ],
})
