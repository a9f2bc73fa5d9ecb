// Finds the tasks that a node of an earlier release could not run.
import { isBuiltIn } from '../connectors/catalog.ts'
import type { Pipeline, TaskSpec } from '../definition/pipeline.ts'
import type { Environment } from '../execution/environment.ts'

export async function needsLevel5(
  { read, write, inputs = [] }: TaskSpec,
  { connections }: Pipeline,
  environment: Environment,
): Promise<boolean> {
  const endpoint = read ?? write ?? {}
  const { connector } =
    endpoint.connection === undefined
      ? endpoint
      : await environment.connection(endpoint.connection, connections)
  if (connector !== undefined && !isBuiltIn(connector)) return false
  return (
    /^(entities|duckdb)$|\.(duckdb|ddb)$/i.test(connector ?? String(endpoint['path'])) ||
    'parent' in endpoint ||
    'convert' in endpoint ||
    'body' in endpoint ||
    Object.values(endpoint['search'] ?? {}).some(Array.isArray) ||
    (read !== undefined && inputs.length > 0)
  )
}

function hasSourceOption({ tasks }: Pipeline, options: readonly string[]): boolean {
  return Object.values(tasks).some(
    ({ read = {} }) =>
      (read.connector === undefined || isBuiltIn(read.connector)) && options.some((option) => option in read),
  )
}

export function needsLevel7(pipeline: Pipeline): boolean {
  return (
    (pipeline.title ?? pipeline.timeZone) !== undefined ||
    hasSourceOption(pipeline, ['series', 'rename', 'hide'])
  )
}

export function needsLevel9({ tasks }: Pipeline): boolean {
  return Object.values(tasks).some(
    ({ allowEmpty, read }) => allowEmpty !== undefined || read?.connector === 'http-file',
  )
}

export function needsLevel8(pipeline: Pipeline): boolean {
  return hasSourceOption(pipeline, ['fileColumn', 'cursorFilter'])
}
