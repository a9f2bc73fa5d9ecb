// Bursts of large states wait for a real disk, and small entities go on beside them.
import { expect, test } from 'vitest'
import { startNode } from '../../../index.ts'
import { temporaryFolder } from '../../actors/ledger/support.ts'
import { page } from './large-page.ts'

test.for([
  [0, 1],
  [0, 60],
  [3, 1],
  [3, 60],
])('with %i workers and %i large entities', async ([threads, entities]) => {
  await using node = await startNode({
    threads,
    journal: temporaryFolder(),
    load: [`${import.meta.dirname}/large-page.ts`],
  })
  const edit = (key, length) => node.entity(page, key).ask('edit', length, { timeoutMs: 60_000 })
  const numbers = Array.from({ length: 120 }, (_, number) => number)
  const large = Promise.all(numbers.map((number) => edit(`k${number % entities}`, 1_000_000)))
  expect(await Promise.race([large, edit('small', 1)])).toBe(1)
  expect(await large).toEqual(numbers.map((number) => Math.floor(number / entities) + 1))
})
