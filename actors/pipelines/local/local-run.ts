// Runs a pipeline file on a private node in this process, with the same actors and journal as a server.
import { addAbortListener } from 'node:events'
import { defineApp, param, startNode } from 'troupe'
import { entities, removeStaleFiles } from '../orchestration/engine.ts'
import { PipelineClient, savePipeline } from '../orchestration/pipeline-client.ts'
import { isFinished } from '../orchestration/pipeline-state.ts'
import { printable, taskText } from '../service/render.ts'
import { loadPipelineFile, prepareStateFolder } from './pipeline-file.ts'
import type { Params } from '../definition/pipeline.ts'
import type { RunView } from '../orchestration/pipeline-client.ts'

export interface LocalRunOptions {
  /** Holds the journal, cursors and results. Default: `.troupe` next to the file. */
  readonly data?: string | undefined
  readonly params?: Params | undefined
  /** Continue the last run from its failed tasks. */
  readonly rerun?: boolean
  /** With `rerun`: write the result of a run that has failed with `rows-missing`. */
  readonly accept?: boolean
  /** Run once for each scheduled time between these dates. */
  readonly backfill?: { readonly from: string; readonly to: string }
  /** Cancels the run. */
  readonly signal?: AbortSignal
  readonly onProgress?: (line: string) => void
}

const localApp = defineApp({
  name: 'pipelines',
  summary: 'Run one pipeline file.',
  entities,
  config: {
    localFolder: param.text('the folder of the definition'),
    stateFolder: param.text('the folder of its state'),
    artifactRuns: param.count('runs whose rows are kept', { min: 1, max: 1 }),
    isInspecting: param.flag('leave interrupted runs as they are'),
  },
  start: ({ dataDir }) => removeStaleFiles(dataDir),
})

/** Gives access to the state of a pipeline file. No task runs meanwhile. */
export function inspectLocalPipeline<T>(
  { file, data }: { file: string; data?: string | undefined },
  action: (client: PipelineClient) => Promise<T>,
): Promise<T> {
  return withLocalPipeline(file, { data, isInspecting: true }, action)
}

async function withLocalPipeline<T>(
  file: string,
  {
    data,
    params,
    signal = new AbortController().signal,
    isInspecting = false,
  }: LocalRunOptions & { isInspecting?: boolean },
  action: (client: PipelineClient, save: () => Promise<unknown>) => Promise<T>,
): Promise<T> {
  const { source, pipeline, folder, stateFolder } = await loadPipelineFile(file, data)
  prepareStateFolder(stateFolder)
  await using node = await startNode({
    name: 'local',
    threads: 0,
    data: stateFolder,
    log: { level: 'error' },
    apps: [localApp],
    config: { pipelines: { localFolder: folder, stateFolder, artifactRuns: 1, isInspecting } },
  })
  const save = (): Promise<unknown> =>
    savePipeline(node, 'default', source, { author: 'local', params, signal })
  return await action(new PipelineClient(node, 'default', pipeline.name), save)
}

/**
 * Runs a YAML, JSON or TypeScript pipeline without a server. If an earlier run was interrupted, it finishes that one
 * instead. Returns the first run that did not succeed, or the last. Rejects with `pipeline-invalid`.
 */
export function runPipelineFile(file: string, options: LocalRunOptions = {}): Promise<RunView> {
  const { signal = new AbortController().signal, onProgress = () => undefined } = options
  return withLocalPipeline(file, options, async (client, save) => {
    const unfinished = (await client.find(Infinity))?.runs.filter((run) => !isFinished(run)) ?? []
    let numbers = unfinished.map(({ number }) => number).toReversed()
    if (numbers.length > 0)
      onProgress(`Resuming the interrupted run ${numbers.join(', ')} instead of starting a new one`)
    else {
      await save()
      numbers = await start(client, options)
    }
    using _ = addAbortListener(signal, () => {
      for (const number of numbers.toReversed()) void client.ask(async (ref) => ref.tell('cancel', number))
    })
    const runs = []
    for (const number of numbers) {
      if (numbers.length > 1) onProgress(`Run ${number} (${runs.length + 1} of ${numbers.length})`)
      runs.push(await client.wait(number, undefined, progressReporter(onProgress)))
    }
    return runs.reduce((chosen, run) => (chosen.status === 'succeeded' ? run : chosen))
  })
}

async function start(
  client: PipelineClient,
  { rerun, accept, backfill, params, onProgress }: LocalRunOptions,
): Promise<number[]> {
  if (backfill !== undefined) return client.backfill(backfill.from, backfill.to, { caller: 'local', params })
  const { lastNumber, partlyLoaded } = await client.info()
  if (partlyLoaded !== undefined)
    onProgress?.(`Continuing run ${partlyLoaded}, which may have loaded part of its rows`)
  if (rerun !== true) return client.trigger({ trigger: 'manual', caller: 'local', params })
  await client.rerun(lastNumber, accept)
  return [lastNumber]
}

/** Reports log lines, changes of status, and running tasks after one second and then every ten. */
function progressReporter(report: (line: string) => void): (run: RunView) => void {
  const seen = new Set<string>()
  return ({ tasks, status, startedMs = 0 }) => {
    const width = Math.max(...tasks.map(({ name }) => name.length))
    for (const task of status === 'queued' ? [] : tasks) {
      const lines = task.logs
        .filter(({ atMs }) => atMs >= startedMs)
        .map(({ atMs, message }) => [`${atMs} ${message}`, message])
      const isQuiet =
        task.status === 'pending' ||
        task.status === 'retrying' ||
        (task.status === 'running' && task.durationMs < 1000)
      if (!isQuiet)
        lines.push([`${task.attempt} ${task.status} ${Math.floor(task.durationMs / 10_000)}`, taskText(task)])
      for (const [key, text] of lines) {
        if (!seen.has(`${task.name} ${key}`)) report(printable(`${task.name.padEnd(width)}  ${text}`))
        seen.add(`${task.name} ${key}`)
      }
    }
  }
}
