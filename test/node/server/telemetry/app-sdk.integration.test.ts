// Real installs of OpenTelemetry's SDK get the server span. SDK 2 brings an older copy of the API than Troupe's.
import { execFile } from 'node:child_process'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { expect, test } from 'vitest'
import { npmBin, packageNodeArgs } from '../../../support/programs.ts'

const sdk2 = '@opentelemetry/sdk-trace-node'
const sdk2Bin = npmBin(sdk2, '2.12.2')

const register = {
  2: `const load = createRequire(${JSON.stringify(join(sdk2Bin ?? '', '../lib/node_modules', sdk2, 'package.json'))})
    new (load('${sdk2}').NodeTracerProvider)({ spanProcessors }).register()
    const api = load('@opentelemetry/api')`,
  3: `const api = await import('@opentelemetry/api')
    const { TracerProvider } = await import('@opentelemetry/sdk-trace')
    const { AsyncLocalStorageContextManager } = await import('@opentelemetry/context-async-hooks')
    api.trace.setGlobalTracerProvider(new TracerProvider({ spanProcessors }))
    api.context.setGlobalContextManager(new AsyncLocalStorageContextManager().enable())`,
}

const program = (version: 2 | 3) => `
  import { createRequire } from 'node:module'
  import { defineApp, defineCommand, startService } from 'troupe'
  const spans = []
  const ended = Promise.withResolvers()
  const spanProcessors = [{ onStart() {}, onEnd: (span) => spans.push(span) === 2 && ended.resolve() }]
  ${register[version]}
  const run = () => api.trace.getTracer('shop').startSpan('charge').end()
  const pay = defineCommand({ name: 'pay', summary: 'Pay.', role: 'public', risk: 'low', run })
  const apps = [defineApp({ name: 'shop', commands: [pay] })]
  const service = await startService({ apps, temporary: true, threads: 0, log: false, http: { listen: '127.0.0.1:0' } })
  const headers = { 'content-type': 'application/json', traceparent: '00-${'ab'.repeat(16)}-${'cd'.repeat(8)}-01' }
  await (await fetch(service.url + '/api/v1/commands/pay', { method: 'POST', body: '{}', headers })).text()
  await Promise.race([ended.promise, new Promise((resolve) => setTimeout(resolve, 5000))])
  console.log(JSON.stringify({
    api: globalThis[Symbol.for('opentelemetry.js.api.1')].version,
    spans: spans.map((span) => ({ name: span.name, ...span.spanContext(), parent: span.parentSpanContext?.spanId })),
  }))
  process.exit()`

test.skipIf(sdk2Bin === undefined).each([2, 3] as const)(
  "SDK %i gets a server span, which is the parent of the app's span",
  async (version) => {
    const args = [...packageNodeArgs, '--input-type=module', '--eval', program(version)]
    const { api, spans } = JSON.parse((await promisify(execFile)(process.execPath, args)).stdout)
    const traceId = 'ab'.repeat(16)
    expect(api.startsWith('1.9.')).toBe(version === 2)
    expect(spans).toMatchObject([
      { name: 'charge', traceId, parent: spans[1]?.spanId },
      { name: expect.stringMatching(/^POST /), traceId, parent: 'cd'.repeat(8) },
    ])
  },
)
