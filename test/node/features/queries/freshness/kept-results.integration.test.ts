// A write that does not affect a query's result does not make its repetition read the table.
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { expect, onTestFinished, test, vi } from 'vitest'
import { defineEntity, startNode } from 'troupe'
import { MatchFinder } from '../../../../../node/features/queries/indexes/find-matches.ts'
import { EntityIndex } from '../../../../../node/features/queries/indexes/entity-index.ts'

const patient = { timeoutMs: 60_000 }
const itemWith = (index) =>
  defineEntity('item', {
    state: () => ({ rank: 0 }),
    index,
    indexVersion: 1,
    on: { set: ({ state }, rank) => void (state.rank = rank) },
  })
const item = itemWith(({ rank }) => ({ rank }))

async function filledFolder() {
  const data = mkdtempSync(join(tmpdir(), 'troupe-kept-'))
  onTestFinished(() => rmSync(data, { recursive: true }))
  const options = { data, threads: 0 } as const
  await using node = await startNode(options)
  await Promise.all(Array.from({ length: 50 }, (_, n) => node.entity(item, `k${n}`).ask('set', n, patient)))
  await node.query(item, patient)
  return options
}

/** The reads of the table in ten rounds, after three that fill the cache. */
async function tableReads(node, definition, staleMs: number): Promise<number> {
  using finds = vi.spyOn(MatchFinder.prototype, 'find')
  for (let round = -3; round < 10; round++) {
    if (round === 0) finds.mockClear()
    await node.entity(definition, 'k1').ask('set', round % 2 === 0 ? 2 : 3, patient)
    const query = { where: { rank: { gte: 10 } }, count: true, limit: 0, staleMs, ...patient }
    expect((await node.query(definition, query)).total).toBe(40)
    await sleep(staleMs)
  }
  return finds.mock.calls.length
}

test('a query with staleMs keeps its result', async () => {
  await using node = await startNode(await filledFolder())
  await node.query(item, patient)
  expect(await tableReads(node, item, 10)).toBe(0)
})

test('a query keeps its result while an added field is being indexed', async () => {
  const options = await filledFolder()
  const next = itemWith(({ rank }) => ({ rank, double: 2 * rank }))
  onTestFinished(() => void vi.restoreAllMocks())
  // The new table never counts as built, so the previous one keeps answering.
  vi.spyOn(EntityIndex.prototype, 'isBuilt', 'get').mockImplementation(function () {
    return !this.columns.includes('double') && this.columns.includes('rank')
  })
  await using node = await startNode(options)
  expect(await tableReads(node, next, 0)).toBe(0)
})
