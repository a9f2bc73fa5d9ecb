// What the targets that are not PostgreSQL share: rows are typed in DuckDB, and a column that would lose a value is text.
import { hash } from 'node:crypto'
import { mkdir, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Fault } from 'troupe'
import { copyOut } from '../connectors/postgres/session.ts'
import { planOf, typeRows } from '../connectors/postgres/values.ts'
import { changeColumn, nameList, uniqueNames } from '../data/columns.ts'
import { Workspace } from '../data/workspace.ts'
import type { Table } from '../data/columns.ts'
import type { SourceTable } from './source-tables.ts'
import type { ReplicaState, Target, TargetContext } from './target.ts'

/** MiB of memory for writing a replica that is not in PostgreSQL. DuckDB holds the key of a table in memory. */
const replicaMemoryMiBMax = 2048

/** One use of a target's storage. */
export interface Store extends AsyncDisposable {
  state(): Promise<string | undefined>
  has(name: string): Promise<boolean>
  /** The columns with a value that the store would change. */
  unfitColumns?(rows: Table): Promise<string[]>
  replace(table: SourceTable, rows: Table): Promise<void>
  /** `changes` has one row for each key, and the column `_change`. */
  merge(table: SourceTable, changes: Table): Promise<void>
  drop(name: string): Promise<void>
  commit(state: string | undefined): Promise<void>
}

/** For a `numeric` without a scale. */
const decimalType = 'DECIMAL(38,9)'

/** Types the text columns of `relation`. A column is text if its wanted type would change a value. */
async function typed(
  workspace: Workspace,
  store: Store,
  relation: string,
  wanted: readonly { name: string; type: string }[],
): Promise<Table> {
  const tests = wanted.map(
    ({ type }, index) => type === decimalType && `bool_or(regexp_matches(c${index}, '\\.\\d{9}0*[1-9]'))`,
  )
  const [rounds = []] = tests.some(Boolean)
    ? await workspace.query(`SELECT ${tests.join(', ')} FROM ${relation}`)
    : []
  const plans = wanted.map(({ name, type }, index) => ({
    name,
    type: rounds[index] === 'true' ? 'VARCHAR' : type,
  }))
  const rows = await typeRows(workspace, relation, plans, {})
  const unfit = (await store.unfitColumns?.(rows)) ?? []
  if (unfit.length === 0) return rows
  const relaxed = rows.columns.map(({ name, type }) => ({
    name,
    type: unfit.includes(name) ? 'VARCHAR' : type,
  }))
  return typeRows(workspace, relation, relaxed, {})
}

function checkNames({ name, columns }: SourceTable): void {
  const names = [changeColumn, ...columns.map((column) => column.name)]
  const clash = uniqueNames(names).findIndex((each, index) => each !== names[index])
  if (clash < 0) return
  throw new Fault(
    'name-invalid',
    `The name of the column ${name}.${names[clash]} is reserved, or differs from another only in case`,
    {
      hint: 'Rename the column, or leave the table out with --exclude.',
    },
  )
}

export function typedTarget(
  location: string,
  { signal, warn }: TargetContext,
  open: (workspace: Workspace) => Promise<Store>,
): Target {
  // The folder has a fixed name, so that what a killed process left is removed.
  const parent = join(
    tmpdir(),
    `troupe-replica-${hash('sha256', `${process.getuid?.()} ${location}`).slice(0, 16)}`,
  )
  let isClean = false
  async function use(): Promise<
    { workspace: Workspace; store: Store; removeFiles: () => Promise<void> } & AsyncDisposable
  > {
    if (!isClean) {
      await rm(parent, { recursive: true, force: true })
      await mkdir(parent, { mode: 0o700 })
      isClean = true
    }
    await using stack = new AsyncDisposableStack()
    const workspace = stack.use(new Workspace({ signal, parent }))
    // A value that does not fit fails a statement, which would end the store's transaction.
    const own = stack.use(new Workspace({ signal, parent, memoryMiB: replicaMemoryMiBMax }))
    const store = stack.use(await open(own))
    const removeFiles = async (): Promise<void> =>
      void (await Promise.all([workspace.removeFiles(), own.removeFiles()]))
    const owned = stack.move()
    return { workspace, store, removeFiles, [Symbol.asyncDispose]: () => owned.disposeAsync() }
  }
  return {
    location,
    ignoresCase: true,
    needsColumns: true,
    async state() {
      await using used = await use()
      const text = await used.store.state()
      return text === undefined ? undefined : (JSON.parse(text) as ReplicaState)
    },
    async missing(names) {
      await using used = await use()
      const found = []
      for (const name of names) if (!(await used.store.has(name))) found.push(name)
      return found
    },
    async begin() {
      const { workspace, store, removeFiles, ...disposal } = await use()
      return {
        ...disposal,
        async copy(table, source) {
          checkNames(table)
          const wanted = table.columns.map(({ name, baseId, modifier }) => ({
            name,
            type: planOf(name, baseId, modifier).type ?? decimalType,
          }))
          const select = `SELECT ${nameList(table.columns)} FROM ${table.from}`
          const rows = await typed(
            workspace,
            store,
            await copyOut(workspace, source, select, wanted.length),
            wanted,
          )
          for (const [index, { name, type }] of wanted.entries()) {
            if (rows.columns[index]?.type !== type)
              warn(
                `${table.name}.${name} is text, because the target's ${type} cannot hold all of its values`,
              )
          }
          await store.replace(table, rows)
          await removeFiles()
          return { rows: rows.rows, types: rows.columns.map(({ type }) => type) }
        },
        async apply(table, types, { isTruncated, deletes, upserts }) {
          const spool = workspace.spool()
          const keyOf = (row: readonly (string | null)[]): (string | null)[] =>
            table.columns.map(({ name }, index) => (table.key.includes(name) ? (row[index] ?? null) : null))
          if (isTruncated) spool.add([...keyOf([]), 'truncate'])
          for (const row of deletes) spool.add([...keyOf(row), 'delete'])
          for (const row of upserts) spool.add([...row, 'upsert'])
          const names = [...table.columns.map(({ name }) => name), changeColumn]
          const wanted = names.map((name, index) => ({ name, type: types[index] ?? 'VARCHAR' }))
          const changes = await typed(workspace, store, spool.relation(wanted.length), wanted)
          if (changes.columns.some(({ type }, index) => type !== wanted[index]?.type)) return false
          await store.merge(table, changes)
          await removeFiles()
          return true
        },
        drop: (name) => store.drop(name),
        commit: (state) => store.commit(state && JSON.stringify(state)),
      }
    },
    [Symbol.asyncDispose]: async () => void (isClean && (await rm(parent, { recursive: true, force: true }))),
  }
}
