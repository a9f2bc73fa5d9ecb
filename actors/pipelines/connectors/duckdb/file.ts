// Opens a DuckDB file for one operation.
import { existsSync, mkdirSync } from 'node:fs'
import { dirname } from 'node:path'
import { DatabaseSync } from 'node:sqlite'
import { Fault } from 'troupe'
import { quoteText } from '../../data/columns.ts'
import { execWhenFree } from '../sqlite.ts'
import type { Workspace } from '../../data/workspace.ts'

/** Attaches the file as the database `file`, in a transaction. Disposal rolls back what was not committed. */
export async function attach(
  workspace: Workspace,
  path: string,
  use: 'read' | 'write',
): Promise<AsyncDisposable> {
  if (use === 'read' && !existsSync(path))
    throw new Fault('file-missing', `There is no file ${path}`, { hint: 'Check the path.' })
  mkdirSync(dirname(path), { recursive: true })
  await using stack = new AsyncDisposableStack()
  // DuckDB's lock excludes only other processes, so two tasks could corrupt the file. SQLite's also excludes threads.
  if (use === 'write' || existsSync(`${path}.lock`))
    await execWhenFree(stack.use(new DatabaseSync(`${path}.lock`)), 'BEGIN IMMEDIATE', workspace.signal)
  await workspace
    .query(`ATTACH ${quoteText(path)} AS file (TYPE duckdb${use === 'read' ? ', READ_ONLY' : ''}); BEGIN`)
    .catch((error: unknown) => {
      if (!Fault.is(error) || error.code !== 'sql-failed') throw error
      throw new Fault('connector-failed', `Cannot open the DuckDB file: ${error.message}`, {
        hint: 'Close other programs that have the file open, and check its format and permissions.',
      })
    })
  stack.defer(async () => {
    // After a commit there is nothing to roll back.
    await workspace.query('ROLLBACK').catch(() => undefined)
    await workspace.query('DETACH file')
  })
  return stack.move()
}
