// With a stop timeout, a request waits for a starting node, because a proxy without health checks would pass a 503 on.
import { defineApp, defineCommand, startService } from 'troupe'
import { expect, test } from 'vitest'
import { freePort } from '../../support/programs.ts'

async function beginStart(options) {
  const [entered, mayStart] = [Promise.withResolvers(), Promise.withResolvers()]
  const listen = `127.0.0.1:${await freePort()}`
  const app = defineApp({
    name: 'greetings',
    start: () => (entered.resolve(), mayStart.promise),
    commands: [defineCommand({ name: 'greet', summary: 'Greet.', role: 'public', run: () => 'hello' })],
  })
  const started = startService({ apps: [app], temporary: true, threads: 0, http: { listen }, ...options })
  await entered.promise
  const status = async (path, init) => (await fetch(`http://${listen}${path}`, init)).status
  const headers = { 'content-type': 'application/json' }
  const greeted = status('/api/v1/commands/greet', { method: 'POST', body: '{}', headers })
  expect(await Promise.all(['/livez', '/readyz'].map((path) => status(path)))).toEqual([200, 503])
  return { started, mayStart, greeted }
}

test.each([{ stopTimeoutMs: 10_000 }, {}])('with the options %j, a request waits', async (options) => {
  const { started, mayStart, greeted } = await beginStart(options)
  mayStart.resolve()
  await using _ = await started
  expect(await greeted).toBe(200)
})

test('a failed start refuses the requests that have waited', async () => {
  const { started, mayStart, greeted } = await beginStart({ stopTimeoutMs: 10_000 })
  mayStart.reject(new Error('no database'))
  await expect(started).rejects.toThrow(/no database/)
  expect(await greeted).toBe(503)
})
