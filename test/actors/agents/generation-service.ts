// Gives the test file that imports it a service with the six agents, scripted replies and two sources.
import { join } from 'node:path'
import { DatabaseSync } from 'node:sqlite'
import { startScriptedProvider } from 'troupe/gateway'
import { afterAll, beforeAll, beforeEach, expect, vi } from 'vitest'
import { invoices, scriptedTeam, senderOf } from '../../../scenarios/stories/agents/script.ts'
import { serveInProcess } from '../../support/serve.ts'

vi.setConfig({ testTimeout: 240_000, hookTimeout: 240_000 })
export const request = 'monthly revenue by country'
export const seen = []
let replies = {}
/** Replaces the scripted replies of the named agents for one test. */
export const script = (byAgent) => void (replies = byAgent)
export const file = (name) => join(service.data, 'apps/pipelines/files/default', name)

const provider = await startScriptedProvider((body, response) => {
  seen.push(body)
  return (replies[senderOf(body)] ?? scriptedTeam)(body, response)
})
export const config = {
  gateway: { providers: { p: { url: provider.url, models: ['m'] } } },
  agents: { model: 'm', mode: 'team', rounds: 2, adversarialCases: 1 },
}
export const service = await serveInProcess({ apps: ['agents'], config })

beforeAll(async () => {
  await service.call('pipeline upload', { file: { name: 'invoices.csv', text: invoices } })
  using database = new DatabaseSync(file('shop.sqlite'))
  database.exec(`CREATE TABLE "Наши заказы" (id INTEGER PRIMARY KEY, email TEXT, n INTEGER, price NUMERIC(10,2), paid DATETIME);
    INSERT INTO "Наши заказы" VALUES (1, 'ada@example.com', 2, 1.5, '2025-01-01 10:00:00')`)
})
beforeEach(() => {
  replies = {}
  seen.length = 0
})
afterAll(async () => {
  await service.stop()
  await provider.close()
})

export async function generate(input = {}) {
  const response = await service.fetch('/api/v1/pipelines/generate', {
    method: 'POST',
    headers: { 'content-type': 'application/json' },
    body: JSON.stringify({ request, source: 'invoices.csv', ...input }),
  })
  const body = await response.json()
  expect(body).toEqual({ id: expect.any(String) })
  const show = () => service.call('agents show', body)
  await expect
    .poll(async () => (await show()).status, { timeout: 200_000, interval: 300 })
    .not.toBe('running')
  return show()
}
