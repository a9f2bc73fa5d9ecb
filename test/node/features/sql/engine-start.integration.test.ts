// The engine works with the installed DuckDB, and one that cannot start says why.
import { DuckDBInstance } from '@duckdb/node-api'
import { afterEach, expect, test, vi } from 'vitest'
import { openEngine } from '../../../../node/features/sql/engine/open-engine.ts'
import { checkStatement } from '../../../../node/features/sql/engine/statement-check.ts'
import { sqlEngineChecks } from '../../../../node/service/doctor/library-checks.ts'

afterEach(() => {
  vi.restoreAllMocks()
  vi.unstubAllEnvs()
})

test("a read may call no function that DuckDB's catalogue marks as unstable, except for the time zone", async () => {
  const connection = await (await DuckDBInstance.create()).connect()
  const rowsOf = async (text: string, ...values: string[]) =>
    (await connection.runAndReadAll(text, values)).getRows() as string[][]
  const unstable = await rowsOf(`select distinct function_name from duckdb_functions()
    where (has_side_effects or stability <> 'CONSISTENT') and function_name <> 'error'
      and (stability = 'VOLATILE' or not regexp_matches(parameter_types::varchar || return_type, 'TIME|DATE')
        or len(parameter_types) = 0)`)
  const names = [...unstable.flat(), 'current_timestamp', 'current_time', 'localtime', 'localtimestamp']
  const macros = await rowsOf(
    'select distinct function_name from duckdb_functions() where regexp_matches(macro_definition, $1)',
    `\\b(${names.join('|')})\\b`,
  )
  const isAllowed = async (name: string) => {
    const [[tree]] = await rowsOf('select json_serialize_sql($1::varchar)', `select "${name}"(1, 2)`)
    try {
      return checkStatement(JSON.parse(tree)).unrepeatable === undefined
    } catch {
      return false
    }
  }
  expect(names).toContain('random')
  expect(macros.flat()).toContain('ago')
  for (const name of [...names, ...macros.flat()])
    expect([name, await isAllowed(name)]).toEqual([name, false])
  for (const name of ['+', 'date_trunc', 'strftime', 'age'])
    expect([name, await isAllowed(name)]).toEqual([name, true])
  connection.closeSync()
})

test('an engine that cannot start answers with the version and the error', async () => {
  vi.spyOn(DuckDBInstance, 'create').mockRejectedValue(new Error('Unknown option "threads"\n  at open'))
  const engine = await openEngine(100, () => {})
  expect(await engine.respond({ id: 1, method: 'parse', input: 'select 1' })).toEqual({
    id: 1,
    problem: 'missing',
    message: expect.stringMatching(/^v\d+\.\S+ cannot start: Unknown option "threads"$/),
  })
})

test('the doctor starts the engine, and reports why it cannot', async () => {
  expect(await sqlEngineChecks()).toMatchObject([
    { level: 'ok', message: expect.stringMatching(/^DuckDB v\d/) },
  ])
  vi.stubEnv('TROUPE_SQL_MEMORY_MIB', 'much')
  expect(await sqlEngineChecks()).toMatchObject([
    { level: 'problem', message: expect.stringContaining('MiB') },
  ])
})
