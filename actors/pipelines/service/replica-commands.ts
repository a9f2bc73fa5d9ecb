// Commands for the replicas that the service runs.
import { param, withRetry } from 'troupe'
import { checkName } from '../execution/environment.ts'
import { catalogActor } from '../orchestration/catalog-actor.ts'
import { replicaActor } from '../orchestration/replica-actor.ts'
import { removeSupervised } from '../replication/replicate.ts'
import { addressesOf } from '../replication/supervision.ts'
import { replicaSelection } from './parameters.ts'
import { projectCommand } from './project-command.ts'
import { printable } from './render.ts'
import type { AppCommand, Node, RefOf } from 'troupe'
import type { ReplicaView } from '../orchestration/replica-actor.ts'

const replicaName = param.text('replica name')
const dayMs = 86_400_000

function replicaOf(node: Node, project: string, name: string): RefOf<typeof replicaActor> {
  return node.entity(replicaActor, `${project}.${checkName('replica', name)}`)
}

const catalogOf = (node: Node): RefOf<typeof catalogActor> => node.entity(catalogActor, 'replicas')

/** Default: of all projects. */
export function listReplicas(node: Node, only?: string): Promise<ReplicaView[]> {
  return withRetry(async () => {
    const views = []
    for (const project of await catalogOf(node).ask('projects')) {
      const names = project === (only ?? project) ? await catalogOf(node).ask('pipelines', project) : []
      views.push(...(await Promise.all(names.map((name) => replicaOf(node, project, name).ask('status')))))
    }
    return views.filter((view) => view !== null)
  })
}

function replicaLines({
  name,
  source,
  target,
  state,
  node,
  fault,
  retainedBytes,
  alerts,
  excluded = [],
  tables,
}: ReplicaView): string[] {
  const wal =
    retainedBytes === undefined ? '' : `, retaining ${(retainedBytes / 2 ** 20).toFixed(1)} MiB of WAL`
  return [
    `${name}: ${source} to ${target}, ${state} on ${node}${wal}`,
    ...(fault === undefined ? [] : [`  ${fault}`]),
    ...(excluded.length === 0 ? [] : [`  Excluded: ${excluded.join(', ')}`]),
    ...alerts.map((problem) => `  Alert: it ${problem}`),
    ...tables.map(({ lagMs, verified, ...table }) => {
      const lag = lagMs !== undefined && `lag ${(lagMs / 1000).toFixed(1)} s`
      const parts = [table.state, lag, verified && (verified.isEqual ? 'verified' : 'different'), table.cause]
      return `  ${table.name}: ${parts.filter(Boolean).join(', ')}`
    }),
  ]
}

export const replicaCommands: readonly AppCommand[] = [
  projectCommand({
    name: 'pipeline replica start',
    summary: 'Keep a copy of a PostgreSQL schema current, or change its settings.',
    role: 'pipeline-editor',
    parameters: {
      name: replicaName,
      source: param.text('PostgreSQL connection'),
      target: param.text('PostgreSQL or ClickHouse connection, .duckdb file, or folder/ for Parquet files'),
      ...replicaSelection,
      verifyEvery: param.optionOr(
        param.duration('time between two comparisons with the source; 0 for none', {
          min: 0,
          max: 365 * dayMs,
        }),
        dayMs,
      ),
      alertLag: param.optionOr(
        param.duration('lag that raises an alert', { min: 1000, max: 365 * dayMs }),
        300_000,
      ),
      alertWal: param.optionOr(
        param.count('MiB of retained WAL that raise an alert', { min: 1, max: 2 ** 30 }),
        1024,
      ),
    },
    http: { method: 'POST', path: '/pipeline-replicas', status: 201 },
    async run({ name, ...spec }, { node, project, environment }) {
      const replica = replicaOf(node, project, name)
      await addressesOf(spec, environment)
      await withRetry(async () => {
        await catalogOf(node).ask('addProject', project)
        await catalogOf(node).ask('addPipeline', { project, name })
        await replica.ask('start', spec)
      })
      return { name, state: 'starting' }
    },
  }),
  projectCommand({
    name: 'pipeline replica list',
    summary: 'Show the replicas, with the state and lag of each table.',
    role: 'pipeline-viewer',
    http: { method: 'GET', path: '/pipeline-replicas' },
    run: (_, { node, project }) => listReplicas(node, project),
    render: (views) =>
      views.flatMap(replicaLines).map(printable).join('\n') || 'This project has no replicas',
  }),
  projectCommand({
    name: 'pipeline replica resync',
    summary: 'Copy one table of a replica again, while the others stream.',
    role: 'pipeline-runner',
    parameters: { name: replicaName, table: param.text('table name') },
    http: { method: 'POST', path: '/pipeline-replicas/:name/resync' },
    async run({ name, table }, { node, project }) {
      await withRetry(() => replicaOf(node, project, name).ask('resync', table))
      return { name, table, state: 'copying' }
    },
  }),
  projectCommand({
    name: 'pipeline replica remove',
    summary: 'Stop a replica and drop its slot. The copied tables stay.',
    role: 'pipeline-editor',
    parameters: { name: replicaName },
    http: { method: 'DELETE', path: '/pipeline-replicas/:name' },
    async run({ name }, { node, project, environment, signal, app }) {
      const replica = replicaOf(node, project, name)
      const { spec, id, slot } = await withRetry(() => replica.ask('halt'))
      const warnings = await removeSupervised(
        { ...spec, ...(await addressesOf(spec, environment)), signal },
        id,
        slot,
      )
      for (const warning of warnings) app.log.warn(warning)
      await withRetry(() => replica.ask('removed'))
      return { name, state: 'removed', warnings }
    },
  }),
]
