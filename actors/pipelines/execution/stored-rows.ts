// Reads the rows that a sink's file or table holds now.
import { existsSync } from 'node:fs'
import { Fault } from 'troupe'
import { resolveEndpoint } from './endpoint.ts'
import { describeSource, sampleSource } from './inspect.ts'
import type { Table } from '../data/columns.ts'
import type { Workspace } from '../data/workspace.ts'
import type { Endpoint } from '../definition/pipeline.ts'
import type { Environment } from './environment.ts'

/** Rows that are read back from a target. */
const storedRowsMax = 100_000_000

/** Undefined if the target does not exist yet. Throws `option-invalid` for a sink such as a broker. */
export async function readTarget(
  workspace: Workspace,
  write: Endpoint,
  environment: Environment,
  limit: number = storedRowsMax + 1,
): Promise<Table | undefined> {
  const { connector, options } = await resolveEndpoint(write, 'write', { environment })
  const { path, table } = options
  if (connector.options['mode'] === undefined)
    throw new Fault('option-invalid', `The rows of a ${connector.name} sink cannot be read back`, {
      hint: 'Use the rows of a run instead.',
    })
  if (connector.isLocal === true && typeof path === 'string' && !existsSync(path)) return undefined
  const read = Object.fromEntries(
    Object.entries(write).filter(([name]) => connector.options[name]?.scope !== 'write'),
  )
  let stored: Table
  try {
    stored = await sampleSource(workspace, read, limit, environment)
  } catch (error) {
    if (typeof table !== 'string') throw error
    // Each database reports a missing table in its own words, so its list of tables decides.
    const tables = await describeSource(read, { environment, signal: workspace.signal })
    if (tables.some(({ name }) => isSameTable(name, table))) throw error
    return undefined
  }
  if (stored.rows <= storedRowsMax) return stored
  throw new Fault('table-too-large', `The target has more than ${storedRowsMax} rows`, {
    hint: 'Query it in a pipeline.',
  })
}

const plainName = (name: string): string =>
  name
    .toLowerCase()
    .replaceAll('"', '')
    .replace(/^(public|main)\./, '')

/** Ignores case, quotes and the default schema. */
export const isSameTable = (one: string, other: string): boolean => plainName(one) === plainName(other)
