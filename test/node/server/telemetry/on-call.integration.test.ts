// The recipe's own code, with the real SDKs, a worker thread and local collectors.
import { once } from 'node:events'
import { readdirSync, readFileSync } from 'node:fs'
import { createServer } from 'node:http'
import { join } from 'node:path'
import { buffer } from 'node:stream/consumers'
import { gunzipSync } from 'node:zlib'
import { fetchClient } from 'troupe/client'
import { Worker } from 'node:worker_threads'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { Snippets } from '../../../docs/snippets.ts'
import { eventually } from '../../../support/readiness.ts'
import { serveProcesses } from '../../../support/serve.ts'

const appFile = join(import.meta.dirname, 'buggy-app.ts')
const recipe = readFileSync(new URL('../../../../docs/recipes/on-call.md', import.meta.url), 'utf8')
// A propagator of baggage, as most setups have, shows whether a client's baggage would be passed on.
const instrument = Array.from(recipe.matchAll(/```ts.*\n([^]*?)```/g), ([, code]) => code)
  .join('\n')
  .replace('{ W3C', '{ CompositePropagator, W3CBaggagePropagator, W3C')
  .replace(
    'new W3CTraceContextPropagator()',
    'new CompositePropagator({ propagators: [$&, new W3CBaggagePropagator()] })',
  )

describe.each([true, false])("with Troupe's own export: %s", (exports) => {
  const cleanup = new AsyncDisposableStack()
  const [events, calls] = [[], []]
  let node, folder
  /** Protobuf keeps text as it is. */
  let spans = ''

  beforeAll(async () => {
    const collector = cleanup.use(
      createServer(async (request, response) => {
        const { url, headers } = request
        const bytes = await buffer(request).catch(() => Buffer.alloc(0))
        const text = (headers['content-encoding'] === 'gzip' ? gunzipSync(bytes) : bytes).toString('latin1')
        if (url === '/v1/traces') spans += text
        else if (url.startsWith('/outside/')) calls.push({ place: url.slice('/outside/'.length), ...headers })
        else
          events.push(
            ...text
              .split('\n')
              .filter((line) => line.includes('"exception":'))
              .map((line) => JSON.parse(line)),
          )
        response.end()
      }),
    )
    await once(collector.listen(0, '127.0.0.1'), 'listening')
    const host = `127.0.0.1:${collector.address().port}`
    const files = cleanup.use(new Snippets())
    folder = files.folder
    const env = {
      NODE_OPTIONS: `${process.env.NODE_OPTIONS ?? ''} --import ${files.write('instrument.mjs', instrument)}`,
      SENTRY_DSN: `http://key@${host}/1`,
      COLLECTOR: `http://${host}`,
      TROUPE_LOG: 'error',
      PROFILES: folder,
    }
    const config = exports ? { telemetry: { otlpEndpoint: env.COLLECTOR, sampleRatio: 1 } } : {}
    ;[node] = cleanup.use(await serveProcesses({ apps: [appFile], env, config })).nodes
  })
  afterAll(() => cleanup.disposeAsync())

  test.each(['HTTP', 'socket'])('a request by %s is one trace in all of its code', async (way) => {
    const given = 'ab'.repeat(16)
    const headers = {
      authorization: 'Bearer ada',
      baggage: 'role=admin',
      traceparent: `00-${given}-${'cd'.repeat(8)}-01`,
    }
    calls.length = 0
    if (way === 'socket') await node.client('ada').call('checkout')
    else
      expect(await (await node.fetch('/api/v1/commands/checkout', { method: 'POST', headers })).text()).toBe(
        'null',
      )
    await eventually(() =>
      expect(calls.map(({ place }) => place)).toEqual([
        'command',
        'read',
        'handler',
        'body',
        'participant',
        'step',
      ]),
    )
    expect(calls.filter(({ baggage }) => baggage !== undefined)).toEqual([])
    const ids = calls.map(({ traceparent }) => traceparent.split('-')[1])
    expect(ids).toEqual(ids.map(() => (way === 'HTTP' ? given : ids[0])))
  })

  test('each bug reaches Sentry once with its line, and no refusal does', async () => {
    const [client, http] = [node.client('ada'), fetchClient(node.url, { token: 'ada' })]
    const [{ reason }] = await Promise.allSettled([
      ...['bySocket', 'buy', 'arm'].map((name) => client.entity('shelf', 'a').ask(name)),
      ...['byHttp', 'buy'].map((name) => http.entity('shelf', 'a').ask(name)),
      ...['command', 'transaction', 'runs'].map((name) => http.call(`broken ${name}`)),
      client.call('broken read'),
      http.view('shelf', 'a'),
    ])
    const planted = readFileSync(appFile, 'utf8')
      .split('\n')
      .flatMap((line, index) => (line.includes('nothing.in') ? `buggy-app.ts:${index + 1}` : []))
    const placeOf = ({ exception }) => {
      const { filename, lineno } = exception.values.at(-1).stacktrace.frames.at(-1)
      return `${filename.split('/').at(-1)}:${lineno}`
    }
    await eventually(() => expect(events.map(placeOf).toSorted()).toEqual(planted.toSorted()))
    const { reference } = reason.details
    expect(events.find(({ tags }) => tags.reference === reference).exception.values[0].value).toContain(
      'inSocket',
    )
    await eventually(() => {
      for (const part of [reference, 'TypeError', 'buggy-app.ts:']) expect(spans).toContain(part)
    })
    expect(spans).not.toContain('Cannot read properties')
    expect(events.filter(({ tags }) => !node.output().includes(tags.reference)).map(placeOf)).toEqual([])
  })

  test.each(['bySocket', 'unencodable'])('Sentry has the reference of each caller of %s', async (name) => {
    const shelf = node.client('ada').entity('shelf', 'repeated')
    for (let count = 0; count < 2; count++) {
      const { details } = await shelf.ask(name).catch((fault) => fault)
      await eventually(() => expect(events.map(({ tags }) => tags.reference)).toContain(details.reference))
    }
  })

  test("a signal saves a worker's heap snapshot, and its profile if Node.js can", async () => {
    process.kill(node.pid(), 'SIGUSR2')
    for (const type of 'startCpuProfile' in Worker.prototype
      ? ['.cpuprofile', '.heapsnapshot']
      : ['.heapsnapshot'])
      await eventually(() => {
        const text = readFileSync(
          join(
            folder,
            readdirSync(folder).find((name) => name.endsWith(type)),
          ),
          'utf8',
        )
        expect(text.trimEnd().endsWith('}') && text.includes('"nodes":')).toBe(true)
      })
  })
})
