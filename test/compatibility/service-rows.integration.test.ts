// Both sides of the rows of the compatibility table that concern a service and its bundled apps.
import { describe, expect, onTestFinished, test, vi } from 'vitest'
import { defineActor, defineApp, defineCommand } from 'troupe'
import { RequestQueue } from '../../node/server/http/limits/request-queue.ts'
import { freePort } from '../support/programs.ts'
import { serveInProcess } from '../support/serve.ts'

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

describe.each([
  ['0.4', false],
  ['0.5', true],
])('with %s', (compatibility, isOn) => {
  test("a service hides a bug's text", async () => {
    await using service = await serveInProcess({ compatibility, apps: [app] })
    expect((await (await post(service.url, 'crash')).text()).includes('length')).toBe(!isOn)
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
        if (!isOn) await status
      },
    })
    await using _ = await serveInProcess({ compatibility, apps: [app, slow], http: { listen } })
    expect(await status).toBe(isOn ? 200 : 503)
  })

  test('a lone node may refuse requests that would wait too long', async () => {
    const admit = vi.spyOn(RequestQueue.prototype, 'admit')
    onTestFinished(() => admit.mockRestore())
    await using service = await serveInProcess({ compatibility, apps: [app] })
    await post(service.url, 'trace')
    expect(admit.mock.contexts[0].refusesLongWaits()).toBe(isOn)
  })
})

test.each([
  ['0.6', 'none'],
  ['0.7', 'a'.repeat(32)],
])("with %s, a command's message has the trace %s without a collector", async (compatibility, trace) => {
  await using service = await serveInProcess({ compatibility, apps: [app] })
  const traceparent = `00-${'a'.repeat(32)}-${'b'.repeat(16)}-01`
  expect(await (await post(service.url, 'trace', { traceparent })).text()).toContain(trace)
})

test.each([
  ['0.5', 'saved'],
  ['0.6', 'pipeline-invalid'],
])('with %s, a new key that the stored rows do not fit is %s', async (compatibility, outcome) => {
  await using service = await serveInProcess({ compatibility, apps: ['pipelines'] })
  const save = (key) => {
    const write = { path: 'out.sqlite', table: 'orders', mode: 'upsert', key }
    const tasks = { orders: { read: { path: 'orders.csv' } }, load: { inputs: ['orders'], write } }
    return service.call('pipeline save', { definition: JSON.stringify({ name: 'sales', tasks }) })
  }
  await service.call('pipeline upload', { file: { name: 'orders.csv', text: 'id,city\n1,Oslo\n2,Oslo\n' } })
  await save(['id'])
  await service.call('pipeline run', { name: 'sales', wait: true })
  expect(
    await save(['city']).then(
      () => 'saved',
      ({ code }) => code,
    ),
  ).toBe(outcome)
})
