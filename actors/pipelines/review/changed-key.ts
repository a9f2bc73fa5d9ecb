// Finds an upsert whose new key does not fit the rows that its target has from the version before.
import { isDeepStrictEqual } from 'node:util'
import { Fault } from 'troupe'
import { quoteName, scan } from '../data/columns.ts'
import { inWorkspace } from '../execution/inspect.ts'
import { readTarget } from '../execution/stored-rows.ts'
import type { Workspace } from '../data/workspace.ts'
import type { Endpoint, Issue, Pipeline } from '../definition/pipeline.ts'
import type { Environment } from '../execution/environment.ts'

const placeOf = ({ connection, path, schema, table }: Endpoint): string =>
  JSON.stringify([connection, path, schema, table])
const keyOf = ({ mode, key }: Endpoint): string[] => (mode === 'upsert' ? (key as string[]).toSorted() : [])

export async function changedKeyIssues(
  before: Pipeline,
  after: Pipeline,
  options: { readonly environment: Environment; readonly signal?: AbortSignal | undefined },
): Promise<Issue[]> {
  const issues: Issue[] = []
  for (const [name, { write }] of Object.entries(after.tasks)) {
    if (write?.['mode'] !== 'upsert') continue
    const former = Object.values(before.tasks).flatMap((task) =>
      task.write && placeOf(task.write) === placeOf(write) ? [task.write] : [],
    )
    if (former.length === 0 || former.some((other) => isDeepStrictEqual(keyOf(other), keyOf(write)))) continue
    const path = `tasks.${name}.write`
    try {
      const problem = await inWorkspace(options, (workspace) =>
        misfitOf(workspace, write, options.environment),
      )
      const remedy = 'Rebuild the target with the mode replace, or write to a new table'
      if (problem !== undefined) issues.push({ severity: 'error', path, message: `${problem}. ${remedy}` })
    } catch (error) {
      if (!Fault.is(error)) throw error
      issues.push({
        severity: 'warning',
        path,
        message: `The key has changed, and stored rows may stay beside the new ones: ${error.message}`,
      })
    }
  }
  return issues
}

async function misfitOf(
  workspace: Workspace,
  write: Endpoint,
  environment: Environment,
): Promise<string | undefined> {
  const stored = await readTarget(workspace, write, environment)
  if (stored === undefined || stored.rows === 0) return undefined
  const finds = async (clause: string): Promise<boolean> =>
    (await workspace.value(`SELECT 1 FROM ${scan(stored)} ${clause} LIMIT 1`)) !== null
  for (const column of keyOf(write)) {
    const isStored = stored.columns.some(({ name }) => name.toLowerCase() === column.toLowerCase())
    if (!isStored || (await finds(`WHERE ${quoteName(column)} IS NULL`)))
      return `Stored rows have no value in ${quoteName(column)} of the new key, so they would stay beside the new rows`
  }
  const key = [...keyOf(write), ...Object.keys(write['scope'] ?? {})].map(quoteName).join(', ')
  const isRepeated = await finds(`GROUP BY ${key} HAVING count(*) > 1`)
  return isRepeated
    ? `Several stored rows have the same ${key}, so the new key would make them copies of one row`
    : undefined
}
