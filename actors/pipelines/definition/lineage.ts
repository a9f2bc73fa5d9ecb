// Which datasets a pipeline derives from which.
import { posix } from 'node:path'
import { sourcesOf } from './graph.ts'
import type { Endpoint, Pipeline } from './pipeline.ts'

export interface Flow {
  readonly pipeline: string
  /** The sink. */
  readonly task: string
  readonly sources: readonly string[]
  readonly target: string
}

/** The same for a sink and for a source that reads it, which links pipelines. */
export function datasetName(endpoint: Endpoint): string {
  const parts = ['connection', 'path', 'sheet', 'schema', 'table', 'topic', 'stream'].flatMap((option) => {
    const value = endpoint[option]
    if (typeof value !== 'string' || (option === 'schema' && value === 'public')) return []
    return option === 'path' ? posix.normalize(value) : value
  })
  return [...parts, ...(endpoint['query'] === undefined ? [] : ['(query)'])].join(':')
}

export function lineageOf(pipeline: Pipeline): Flow[] {
  return Object.entries(pipeline.tasks).flatMap(([task, { write }]) => {
    if (write === undefined) return []
    const sources = new Set(sourcesOf(pipeline, task).map(([, { read = {} }]) => datasetName(read)))
    return [{ pipeline: pipeline.name, task, sources: [...sources], target: datasetName(write) }]
  })
}
