// Plays scenarios on PostgreSQL. TROUPE_STORE_SCENARIOS selects others, separated by commas.
import { expectKept } from '../../../support/scenario.ts'
import { expect, test } from 'vitest'
import { postgresBin, startPostgres } from '../../../support/postgres.ts'

const names = (process.env['TROUPE_STORE_SCENARIOS'] ?? 'transfers').split(',')

test.skipIf(postgresBin() === undefined).each(names)(
  'the scenario %s passes and leaves no schema',
  async (name) => {
    await using server = await startPostgres({ fsync: 'off' })
    await expectKept(name, { mode: 'local', store: server.url })
    expect(await server.query(`select from pg_namespace where nspname like 'troupe%'`)).toEqual([])
  },
)
