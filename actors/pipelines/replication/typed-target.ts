// What the targets that are not PostgreSQL share: rows are typed in DuckDB, and a column that would lose a value is text.
import { hash, randomUUID } from 'node:crypto'
import { mkdir, mkdtempDisposable, rename, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Fault } from 'troupe'
import { copyOut } from '../connectors/postgres/session.ts'
import { planOf, typeRows } from '../connectors/postgres/values.ts'
import { changeColumn, fromText, nameList, quoteText, uniqueNames } from '../data/columns.ts'
import { Workspace } from '../data/workspace.ts'
import { compareTables } from '../verification/compare.ts'
import type { Client } from 'pg'
import type { Column, Table } from '../data/columns.ts'
import type { SourceColumn, SourceTable } from './source-tables.ts'
import type { ReplicaState, Target, TargetContext } from './target.ts'

/** MiB of memory for writing a replica that is not in PostgreSQL. DuckDB holds the key of a table in memory. */
const replicaMemoryMiBMax = 2048

export interface ColumnChanges {
  readonly dropped: readonly string[]
  readonly renamed: readonly (readonly [from: string, to: string])[]
  /** With the SQL for the value in existing rows. */
  readonly added: readonly (Column & { readonly value: string })[]
}

/** One use of a target's storage. */
export interface Store extends AsyncDisposable {
  state(): Promise<string | undefined>
  has(name: string): Promise<boolean>
  /** The columns with a value that the store would change. */
  unfitColumns?(rows: Table): Promise<string[]>
  replace(table: SourceTable, rows: Table): Promise<void>
  alter(table: SourceTable, changes: ColumnChanges): Promise<void>
  rename?(name: string, next: string): Promise<void>
  /** The result is in the store's workspace. */
  read(table: SourceTable): Promise<Table>
  /** `changes` has one row for each key, if there is a key, and the column `_change`. */
  merge(table: SourceTable, changes: Table): Promise<void>
  drop(name: string): Promise<void>
  commit(state: string | undefined): Promise<void>
}

/** For a `numeric` without a scale. */
const decimalType = 'DECIMAL(38,9)'

/** Types the text columns of `relation`. A column is text if its wanted type would change a value. */
async function typed(
  workspace: Workspace,
  store: Pick<Store, 'unfitColumns'>,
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

const wantedColumn = ({ name, baseId, modifier }: SourceColumn): Column => ({
  name,
  type: planOf(name, baseId, modifier).type ?? decimalType,
})

const withTypes = ({ columns }: SourceTable, types: readonly string[]): Column[] =>
  columns.map(({ name }, index) => ({ name, type: types[index] ?? 'VARCHAR' }))

const textsOf = (workspace: Workspace, source: Client, { columns, from }: SourceTable): Promise<string> =>
  copyOut(workspace, source, `SELECT ${nameList(columns)} FROM ${from}`, columns.length)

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
  kind: 'duckdb' | 'parquet' | 'clickhouse',
  location: string,
  { signal, warn }: TargetContext,
  open: (workspace: Workspace, isSecond?: boolean) => Promise<Store>,
): Target {
  // The folder has a fixed name, so that what a killed process left is removed.
  const parent = join(
    tmpdir(),
    `troupe-replica-${hash('sha256', `${process.getuid?.()} ${location}`).slice(0, 16)}`,
  )
  let isClean = false
  async function use(
    isSecond = false,
  ): Promise<{ workspace: Workspace; store: Store; removeFiles: () => Promise<void> } & AsyncDisposable> {
    if (!isClean) {
      await rm(parent, { recursive: true, force: true })
      await mkdir(parent, { mode: 0o700 })
      isClean = true
    }
    await using stack = new AsyncDisposableStack()
    const workspace = stack.use(new Workspace({ signal, parent }))
    // A value that does not fit fails a statement, which would end the store's transaction.
    const own = stack.use(new Workspace({ signal, parent, memoryMiB: replicaMemoryMiBMax }))
    const store = stack.use(await open(own, isSecond))
    const removeFiles = async (): Promise<void> =>
      void (await Promise.all([workspace.removeFiles(), own.removeFiles()]))
    const owned = stack.move()
    return { workspace, store, removeFiles, [Symbol.asyncDispose]: () => owned.disposeAsync() }
  }
  return {
    location,
    ignoresCase: true,
    needsColumns: true,
    isAtomic: kind === 'duckdb',
    // Nobody can read a DuckDB file while a copy is written to it.
    isConcurrent: kind !== 'duckdb',
    async stage(table, source) {
      checkNames(table)
      await using workspace = new Workspace({ signal, parent })
      // Only ClickHouse has limits of its own, and a DuckDB file must not be opened twice.
      await using store = kind === 'clickhouse' ? await open(workspace) : undefined
      const wanted = table.columns.map(wantedColumn)
      const { file, rows, columns } = await typed(
        workspace,
        store ?? {},
        await textsOf(workspace, source, table),
        wanted,
      )
      for (const [index, { name, type }] of wanted.entries()) {
        if (columns[index]?.type !== type)
          warn(`${table.name}.${name} is text, because the target's ${type} cannot hold all of its values`)
      }
      const place = join(parent, `${randomUUID()}.parquet`)
      await rename(file, place)
      return {
        place,
        rows,
        types: columns.map(({ type }) => type),
        discard: () => rm(place, { force: true }),
      }
    },
    async freeze(tables) {
      await using used = await use()
      const folder = await mkdtempDisposable(join(parent, 'frozen-'))
      const stored = new Map<number, Table>()
      for (const table of tables) {
        if (!(await used.store.has(table.name))) continue
        const [rows, file] = [await used.store.read(table), join(folder.path, `${table.id}.parquet`)]
        await rename(rows.file, file)
        stored.set(table.id, { ...rows, file })
      }
      return {
        async equals(table, types, source) {
          const actual = stored.get(table.id)
          if (actual === undefined) return false
          await using workspace = new Workspace({ signal, parent })
          const expected = await typed(
            workspace,
            {},
            await textsOf(workspace, source, table),
            withTypes(table, types),
          )
          return (await compareTables(workspace, expected, actual, table.key)).differences.length === 0
        },
        [Symbol.asyncDispose]: () => folder.remove(),
      }
    },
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
    async begin(_, isSecond) {
      const { workspace, store, removeFiles, ...disposal } = await use(isSecond)
      return {
        ...disposal,
        async install(table, { place, rows, types }) {
          await store.replace(table, { file: place, rows, columns: withTypes(table, types) })
          await removeFiles()
        },
        async alter(table, { layout, types = [] }, after) {
          checkNames(table)
          const before = new Map(
            layout?.columns.map((each, index) => [each.number, { ...each, stored: types[index] }]),
          )
          const [renamed, added, next]: [[string, string][], (Column & { value: string })[], string[]] = [
            [],
            [],
            [],
          ]
          for (const [index, column] of table.columns.entries()) {
            const old = before.get(column.number)
            before.delete(column.number)
            if (old === undefined) {
              const fill = after.columns[index]?.fill ?? null
              const row = await typed(
                workspace,
                store,
                `(SELECT ${fill === null ? 'NULL' : quoteText(fill)}::VARCHAR AS c0)`,
                [wantedColumn(column)],
              )
              const [text = null] = (await Array.fromAsync(workspace.textRows(row))).flat(2)
              const type = row.columns[0]?.type ?? 'VARCHAR'
              added.push({
                name: column.name,
                type,
                value: text === null ? 'NULL' : fromText(quoteText(text), type),
              })
            } else if (old.type !== column.type && old.stored !== wantedColumn(column).type)
              throw new Error(`The type of ${column.name} has changed`)
            else if (old.name !== column.name) renamed.push([old.name, column.name])
            next.push(old?.stored ?? added.at(-1)?.type ?? 'VARCHAR')
          }
          await store.alter(table, {
            renamed,
            added,
            dropped: Array.from(before.values(), ({ name }) => name),
          })
          return next
        },
        rename: async (name, next) => store.rename?.(name, next),
        async apply(table, types, { isTruncated, deletes, upserts }) {
          const spool = workspace.spool()
          const keyOf = (row: readonly (string | null)[]): (string | null)[] =>
            table.columns.map(({ name }, index) =>
              table.key.length === 0 || table.key.includes(name) ? (row[index] ?? null) : null,
            )
          if (isTruncated) spool.add([...keyOf([]), 'truncate'])
          for (const row of deletes) spool.add([...keyOf(row), 'delete'])
          for (const row of upserts) spool.add([...row, 'upsert'])
          const wanted = [...withTypes(table, types), { name: changeColumn, type: 'VARCHAR' }]
          const changes = await typed(workspace, store, spool.relation(wanted.length), wanted)
          if (changes.columns.some(({ type }, index) => type !== wanted[index]?.type))
            throw new Error('A value does not fit the type of its column')
          await store.merge(table, changes)
          await removeFiles()
        },
        drop: (name) => store.drop(name),
        commit: (state) => store.commit(state && JSON.stringify(state)),
      }
    },
    [Symbol.asyncDispose]: async () => void (isClean && (await rm(parent, { recursive: true, force: true }))),
  }
}
