import { join } from 'node:path'
import { test } from 'vitest'
import { postgresBin, startPostgres } from '../../support/postgres.ts'
import { expectKept } from '../../support/scenario.ts'

const scenario = join(import.meta.dirname, 'real-nodes.ts')

test('three real nodes, embedded', async () => {
  await expectKept(scenario, { mode: 'local' })
})

test.skipIf(postgresBin() === undefined)('three real nodes on PostgreSQL', async () => {
  await using server = await startPostgres()
  await expectKept(scenario, { mode: 'local', store: server.url })
})
