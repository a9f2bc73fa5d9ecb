// The model of tickets for longer, and the evidence that it notices when a safeguard is removed.
import { afterAll, afterEach, beforeAll, describe, expect, test, vi } from 'vitest'
import { PostgresIndexDatabase } from '../../../../../node/stores/postgres/index-database.ts'
import { EntityIndex } from '../../../../../node/features/queries/indexes/entity-index.ts'
import { StoreFollower } from '../../../../../node/features/queries/freshness/store-follower.ts'
import { SharedReads } from '../../../../../node/features/queries/backends/shared-reads.ts'
import { resultKey } from '../../../../../node/features/queries/plan/query-text.ts'
import { postgresBin, startPostgres } from '../../../../support/postgres.ts'
import { playReordered } from './reordered-store.ts'

const mistakes = {
  'a catch-up ends at its tip': () =>
    vi.spyOn(EntityIndex.prototype, 'markOvertaken').mockResolvedValue(false),
  'a new entity is added to any cached count': () =>
    vi.spyOn(StoreFollower.prototype, 'afterRead').mockReturnValue(() => true),
  'a row and its items are two writes'() {
    const putRows = Reflect.get(PostgresIndexDatabase.prototype, 'putRows')
    vi.spyOn(PostgresIndexDatabase.prototype, 'putRows').mockImplementation(async function (
      this: unknown,
      write,
    ) {
      await putRows.call(this, {
        ...write,
        rows: Array.from(write.rows, (row) => ({ ...row, items: row.items && [] })),
      })
      return await putRows.call(this, write)
    })
  },
  'a caller joins a running read'() {
    const running = new Map()
    vi.spyOn(SharedReads.prototype, 'run').mockImplementation((type, plan, read) => {
      const key = `${type} ${resultKey(plan, 'all')}`
      if (!running.has(key))
        running.set(
          key,
          read(plan, false).finally(() => running.delete(key)),
        )
      return running.get(key)
    })
  },
}

describe.skipIf(postgresBin() === undefined)('reordered statements', () => {
  let server
  beforeAll(async () => void (server = await startPostgres({ fsync: 'off' })))
  afterAll(() => server.stop())
  afterEach(() => void vi.restoreAllMocks())

  test('queries agree with the model', async () => {
    await expect(playReordered(server, { seed: 2, rounds: 12 })).resolves.toBeUndefined()
  })

  test.each(Object.keys(mistakes))('the model notices if %s', async (name) => {
    mistakes[name]()
    await expect(playReordered(server, { seed: 3, rounds: 40 })).rejects.toMatchObject({
      name: 'AssertionError',
    })
  })
})
