// A real cluster, scraped by Prometheus and exporting traces that the reference protobuf classes decode.
import { execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import { readFileSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import { join } from 'node:path'
import { buffer } from 'node:stream/consumers'
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest'
import { latencyQuantile } from 'troupe'
import { debianProgram, freePort, offlineEnv, pythonBin } from '../../../support/programs.ts'
import { serveProcesses } from '../../../support/serve.ts'

const prometheus = debianProgram('prometheus')
const python = pythonBin('opentelemetry-proto')
const patient = { timeout: 90_000, interval: 500 }

const received: Buffer[] = []
let isRefusing = false
const collector = createServer(async (request, response) => {
  const body = await buffer(request).catch(() => Buffer.alloc(0))
  if (request.url === '/v1/traces' && request.headers['x-key'] === 'a,b=c') received.push(body)
  response.writeHead(isRefusing ? 400 : 200).end()
})
let cluster, first, second

beforeAll(async () => {
  await once(collector.listen(0, '127.0.0.1'), 'listening')
  const telemetry = {
    otlpEndpoint: `http://127.0.0.1:${collector.address().port}`,
    sampleRatio: 1,
    otlpHeaders: 'x-team=1, x-key=a%2Cb=c',
  }
  cluster = await serveProcesses({
    count: 2,
    apps: ['./test/node/inspector/fixture-app.ts'],
    config: { telemetry },
  })
  ;[first, second] = cluster.nodes
  for (const path of ['a', 'b']) await first.call('spawn', { definition: 'relay', path })
  await second.call('spawn', { definition: 'relay', path: 'c' })
  await first.call('move', { actor: 'b', to: '0' })
})
afterAll(async () => {
  await cluster?.stop()
  collector.close()
})

const decoder = `
import json, sys
from opentelemetry.proto.collector.trace.v1.trace_service_pb2 import ExportTraceServiceRequest as Request
values = lambda pairs: {p.key: getattr(p.value, p.value.WhichOneof("value")) for p in pairs}
print(json.dumps([
  dict(values(r.resource.attributes) | values(s.attributes), trace=s.trace_id.hex(), id=s.span_id.hex(),
       parent=s.parent_span_id.hex(), status=s.status.code, kind=s.kind, state=s.trace_state, startMs=s.start_time_unix_nano / 1e6)
  for r in Request.FromString(sys.stdin.buffer.read()).resource_spans
  for scope in r.scope_spans for s in scope.spans if s.name in sys.argv[1:]]))`

// Concatenated protobuf messages decode as one.
const decode = (...names) =>
  JSON.parse(
    execFileSync(join(python!, 'python'), ['-c', decoder, ...names], {
      input: Buffer.concat(received),
      encoding: 'utf8',
    }),
  )

test.skipIf(python === undefined)('exports one trace across threads and nodes', async () => {
  await expect(
    first.call('ask', { actor: 'a', message: 'pass', payload: ['b', 'c', 'fail'] }),
  ).rejects.toThrow('told to fail')
  const spans = () => decode('pass relay')
  await expect.poll(spans, patient).toHaveLength(3)
  const { a, b, c } = Object.fromEntries(spans().map((span) => [span['troupe.actor.path'], span]))
  expect(a).toMatchObject({ parent: '', 'service.instance.id': 'n1', 'troupe.thread': 1 })
  expect(b).toMatchObject({ parent: a.id, trace: a.trace, 'troupe.thread': 0 })
  expect(c).toMatchObject({
    parent: b.id,
    trace: a.trace,
    'service.instance.id': 'n2',
    status: 2,
    'error.type': 'RangeError',
  })
  expect(Math.abs(Date.now() - a.startMs)).toBeLessThan(180_000)
})

test.skipIf(python === undefined)("continues a caller's trace through a server span", async () => {
  const [trace, parent] = ['c'.repeat(32), 'd'.repeat(16)]
  await first.fetch('/api/v1/actors/ask', {
    method: 'POST',
    headers: { traceparent: `01-${trace}-${parent}-01-future`, tracestate: 'vendor=1,other=2' },
    body: JSON.stringify({ path: 'a', message: 'pass', payload: ['c'] }),
  })
  const spans = () => decode('pass relay', 'POST /api/v1/actors/ask').filter((span) => span.trace === trace)
  await expect.poll(spans, patient).toHaveLength(3)
  const { server, a, c } = Object.fromEntries(
    spans().map((span) => [span['troupe.actor.path'] ?? 'server', span]),
  )
  expect(server).toMatchObject({ parent, kind: 2, 'http.response.status_code': 200 })
  expect([a.parent, c.parent]).toEqual([server.id, a.id])
  expect([server.state, a.state, c.state]).toEqual(Array(3).fill('vendor=1,other=2'))
})

test('counts the spans that the collector refuses', async () => {
  isRefusing = true
  expect(await first.call('ask', { actor: 'a', message: 'pass', payload: [] })).toMatchObject({
    reply: 'done',
  })
  await expect
    .poll(async () => (await first.fetch('/metrics')).text(), patient)
    .toMatch(/troupe_spans_total\{outcome="dropped"\} [1-9]/)
})

test.skipIf(prometheus === undefined)('promtool accepts the metrics and the alert rules', async () => {
  expect((await fetch(`${first.url}/metrics`)).status).toBe(401)
  const input = await (await first.fetch('/metrics')).text()
  execFileSync('promtool', ['check', 'metrics'], { input })
  expect(
    execFileSync('promtool', ['test', 'rules', 'deploy/monitoring/alerts.test.yml'], { encoding: 'utf8' }),
  ).toContain('SUCCESS')
  for (const name of readFileSync('deploy/monitoring/alerts.yml', 'utf8').match(/troupe_\w+/g)!)
    expect(input).toContain(`# TYPE ${name} `)
})

test.skipIf(prometheus === undefined)('Prometheus answers every query of the dashboard', async () => {
  const targets = cluster.nodes.map(({ url }) => new URL(url).host)
  const job = {
    job_name: 'troupe',
    scrape_interval: '2s',
    authorization: { credentials: first.token },
    static_configs: [{ targets }],
  }
  writeFileSync(join(cluster.folder, 'prometheus.yml'), JSON.stringify({ scrape_configs: [job] }))
  const address = `127.0.0.1:${await freePort()}`
  const server = spawn(
    prometheus!,
    ['--config.file=prometheus.yml', '--storage.tsdb.path=tsdb', `--web.listen-address=${address}`],
    { cwd: cluster.folder, env: offlineEnv, stdio: 'ignore' },
  )
  const exited = once(server, 'exit')
  onTestFinished(async () => {
    server.kill('SIGKILL')
    await exited
  })
  const valuesOf = async (query: string) => {
    const response = await fetch(`http://${address}/api/v1/query?${new URLSearchParams({ query })}`)
    return (await response.json()).data.result.map(({ value }) => Number(value[1]))
  }
  await expect.poll(() => valuesOf('sum(troupe_actors{definition="relay"})'), patient).toEqual([3])
  // The handlers have run on two threads of n1, and two of them have failed.
  const relayOf = (name: string) => `troupe_handler_${name}{definition="relay",instance="${targets[0]}"}`
  await expect.poll(() => valuesOf(relayOf('duration_seconds_count')), patient).toEqual([4])
  expect(await valuesOf(relayOf('failures_total'))).toEqual([2])
  const scraped = await (await first.fetch('/metrics')).text()
  const below = Array.from(scraped.matchAll(/_bucket\{definition="relay".* (\d+)/g), ([, count]) =>
    Number(count),
  )
  const buckets = below.map((count, index) => count - (below[index - 1] ?? 0))
  for (const share of [0.2, 0.5, 0.99]) {
    const [seconds] = await valuesOf(`histogram_quantile(${share}, ${relayOf('duration_seconds_bucket')})`)
    expect(latencyQuantile({ count: 4, buckets }, share)).toBeCloseTo(seconds * 1_000, 6)
  }
  const { panels } = JSON.parse(readFileSync('deploy/monitoring/grafana-dashboard.json', 'utf8'))
  for (const { expr } of panels.flatMap((panel) => panel.targets)) {
    const query = expr.replace('$job', 'troupe').replace('$instance', '.+').replace('$__rate_interval', '1m')
    await expect.poll(() => valuesOf(query), { ...patient, message: query }).not.toHaveLength(0)
  }
})
