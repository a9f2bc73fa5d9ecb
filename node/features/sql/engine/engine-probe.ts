// Starts an SQL engine for one statement, so that `troupe doctor` can say whether it works on this machine.
import { sqlMemoryMiB, sqlReadMsMax } from '../sql-limits.ts'
import { EngineClient } from './engine-client.ts'
import { startEngineProcess } from './engine-process.ts'
import { noTenant } from '../../../../runtime/cell/tenants/scope.ts'

/** @returns the version of DuckDB @throws {Fault} `library-missing` `query-too-large` `option-invalid` */
export async function probeSqlEngine(): Promise<string> {
  const memoryMiB = sqlMemoryMiB()
  const engine = new EngineClient(startEngineProcess({ memoryMiB, stallMs: sqlReadMsMax, ended() {} }))
  const text = 'select version() as version'
  try {
    await engine.call('parse', text)
    const asker = { kind: 'operator' } as const
    const request = {
      number: 1,
      text,
      values: [],
      tables: [],
      limits: undefined,
      rowsMax: 1,
      asker,
      scope: noTenant,
    }
    return String((await engine.call('run', request)).rows[0]?.['version'])
  } finally {
    engine.close()
  }
}
