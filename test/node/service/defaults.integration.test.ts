// What a service does without any setting.
import { expect, test } from 'vitest'
import { defineActor, defineApp, defineCommand } from 'troupe'
import { freePort } from '../../support/programs.ts'
import { serveInProcess } from '../../support/serve.ts'

const tracer = defineActor('tracer', { on: { trace: ({ metadata }) => metadata['traceparent'] ?? 'none' } })
const command = (name, run) => defineCommand({ name, summary: name, role: 'public', parameters: {}, run })
const app = defineApp({
  name: 'shop',
  commands: [
    command('crash', () => JSON.parse('{}').cart.length),
    command('trace', async (_, { node }) => (await node.spawn(tracer, 'tracer')).ask('trace')),
  ],
})

const post = (url, name, headers = {}) =>
  fetch(`${url}/api/v1/commands/${name}`, {
    method: 'POST',
    headers: { 'content-type': 'application/json', ...headers },
    body: '{}',
  })

test("a service hides a bug's text", async () => {
  await using service = await serveInProcess({ apps: [app] })
  expect((await (await post(service.url, 'crash')).text()).includes('length')).toBe(false)
})

test('a request waits for the start', async () => {
  const listen = `127.0.0.1:${await freePort()}`
  let status
  const slow = defineApp({
    name: 'slow',
    async start() {
      status = post(`http://${listen}`, 'trace').then((response) => response.status)
      // Probes are always answered, so the request has had its turn after two of them.
      for (const _ of [1, 2]) await fetch(`http://${listen}/readyz`)
    },
  })
  await using _ = await serveInProcess({ apps: [app, slow], http: { listen } })
  expect(await status).toBe(200)
})

test("a command's message has the request's trace without a collector", async () => {
  await using service = await serveInProcess({ apps: [app] })
  const traceparent = `00-${'a'.repeat(32)}-${'b'.repeat(16)}-01`
  expect(await (await post(service.url, 'trace', { traceparent })).text()).toContain('a'.repeat(32))
})
