// Runs on a worker thread whose step may have had an effect, or that call a child twice.
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { startTestNode } from 'troupe/testing'
import { order } from './unknown-outcomes-app.ts'

const load = [join(import.meta.dirname, 'unknown-outcomes-app.ts')]

test.each([
  ['error', 'paused'],
  ['timeout', 'paused'],
  ['child', 'failed'],
  ['abort', 'paused'],
])('a run with the case "%s" is %s', async (situation, status) => {
  await using node = await startTestNode({ load, threads: 1 })
  const run = node.entity(order, 'one')
  run.tell('start', situation)
  await node.advance(1_000)
  if (situation === 'abort') run.tell('cancel')
  await node.advance(1_000)
  const [reply] = await Promise.all([run.ask('status'), node.advance(100)])
  expect(reply.status).toBe(status)
})
