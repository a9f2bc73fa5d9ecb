// Sums and offsets that the database computes, and live pages that ignore writes beyond their end.
import { expect, test } from 'vitest'
import { defineEntity, startNode } from 'troupe'
import { startTestNode } from 'troupe/testing'
import { liveHubOf } from '../../../../node/features/live-views/live-hub.ts'
import { Dependencies } from '../../../../node/features/live-views/dependencies.ts'
import { planQuery } from '../../../../node/features/queries/plan/query-plan.ts'
import { postgresBin, startPostgres } from '../../../support/postgres.ts'
import { secret } from '../../stores/postgres/servers.ts'
import { checkSumsAndOffsets } from './large-answers.ts'

test('sums and offsets are right in SQLite', async () => {
  await using node = await startTestNode()
  await checkSumsAndOffsets(node)
})

test.skipIf(postgresBin() === undefined)('sums and offsets are right on PostgreSQL', async () => {
  await using server = await startPostgres()
  await using node = await startNode({ store: { url: server.url, secret }, threads: 0 })
  await checkSumsAndOffsets(node)
})

test.each([false, true])('a full page wakes only for writes that can change it; count: %s', async (count) => {
  const player = defineEntity('player', {
    state: () => ({ score: 0 }),
    index: (state) => state,
    on: { set: ({ state }, score: number) => void (state.score = score) },
  })
  await using node = await startTestNode()
  for (const [at, key] of [...'abcde'].entries()) await node.entity(player, key).ask('set', 100 - at)
  const query = { orderBy: 'score', descending: true, limit: 2, count } as const
  const dependencies = new Dependencies(liveHubOf(node))
  const wakes = async (key: string, score: number): Promise<boolean> => {
    await dependencies.recompute(() =>
      dependencies.query('player', planQuery('player', query), (dependsOn) =>
        node.queries.query('player', query, { dependsOn }),
      ),
    )
    await node.advance(1_000)
    let isWoken = false
    dependencies.wake = () => (isWoken = true)
    await node.entity(player, key).ask('set', score)
    await node.advance(1_000)
    return isWoken
  }
  const woken = [await wakes('new', 1), await wakes('e', 2), await wakes('c', 3), await wakes('new', 200)]
  dependencies.close()
  expect(woken).toEqual([count, count, true, true])
})
