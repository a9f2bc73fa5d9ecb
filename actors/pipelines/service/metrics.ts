// Prometheus metrics of all pipelines. Every node reports the same cluster-wide values.
import { setTimeout } from 'node:timers/promises'
import { askCatalog, listPipelines } from '../orchestration/pipeline-client.ts'
import { durationOf } from '../orchestration/pipeline-state.ts'
import type { App, AppContext, Node } from 'troupe'
import type { PipelineInfo } from '../orchestration/pipeline-actor.ts'

type Metrics = Awaited<ReturnType<NonNullable<App['spec']['metrics']>>>
type Sample = readonly [value: number | undefined, labels?: Record<string, string>]

async function allPipelines(node: Node): Promise<PipelineInfo[]> {
  const projects = await askCatalog(node, (ref) => ref.ask('projects'))
  const lists = await Promise.all(projects.map((project) => listPipelines(node, project, 3)))
  return lists.flat().filter(({ isDeleted }) => !isDeleted)
}

const lastFinished = ({ runs }: PipelineInfo) =>
  runs.filter(({ endedMs }) => endedMs !== undefined).slice(0, 1)

export async function pipelineMetrics({ node, log }: AppContext): Promise<Metrics> {
  // A failover must not delay the node's other metrics.
  const pipelines = await Promise.race([allPipelines(node), setTimeout(3000, undefined, { ref: false })])
  if (pipelines === undefined)
    log.warn('Pipeline metrics are left out: the pipelines did not respond within 3 s')
  const metric = (
    name: string,
    help: string,
    samples: (info: PipelineInfo) => Sample[],
  ): Metrics[number] => ({
    name: `troupe_pipeline_${name}`,
    help,
    type: name.endsWith('_total') ? 'counter' : 'gauge',
    values: (pipelines ?? []).flatMap((info) =>
      Array.from(samples(info), ([value = 0, labels]) => ({
        value,
        labels: { project: info.project, pipeline: info.name, ...labels },
      })),
    ),
  })
  return [
    metric('runs_total', 'Finished runs.', ({ totals }) =>
      ['succeeded', 'failed', 'cancelled'].map((status) => [totals[status], { status }]),
    ),
    metric('rows_total', 'Rows read, written and rejected.', ({ totals }) =>
      ['Read', 'Written', 'Rejected'].map((kind) => [totals[`rows${kind}`], { kind: kind.toLowerCase() }]),
    ),
    metric('last_duration_seconds', 'Duration of the last finished run.', (info) =>
      lastFinished(info).map((run) => [durationOf(run) / 1000]),
    ),
    metric('last_failed', '1 if the last finished run failed.', (info) =>
      lastFinished(info).map(({ status }) => [Number(status === 'failed')]),
    ),
  ]
}
