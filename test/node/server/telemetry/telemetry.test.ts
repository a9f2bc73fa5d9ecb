// Metric formatting and trace sampling.
import { expect, test } from 'vitest'
import { startNode } from 'troupe'
import { exposition } from '../../../../node/server/telemetry/exposition.ts'
import { metric, nodeMetrics } from '../../../../node/server/telemetry/node-metrics.ts'
import { relay } from '../../inspector/fixture-app.ts'
import { SpanRecorder } from '../../../../node/commands/admin/tracing/span-recorder.ts'
import { traceMetadata } from '../../../../node/commands/admin/tracing/trace-context.ts'
import { telemetryApp } from '../../../../node/server/telemetry/app.ts'

test('the number of series does not grow with the number of actors', async () => {
  await using node = await startNode()
  const scrape = async () => (await exposition(await nodeMetrics(node), expect.unreachable)).split('\n')
  await (await node.spawn(relay, 'few')).ask('grow', 1)
  const { length } = await scrape()
  await (await node.spawn(relay, 'many')).ask('grow', 500)
  expect(await scrape()).toHaveLength(length)
  expect(await scrape()).toEqual(
    expect.arrayContaining([
      'troupe_actors{definition="leaf"} 501',
      'troupe_messages_handled_total{thread="0"} 2',
    ]),
  )
})

test('escapes labels, and leaves out invalid metrics and excess series', async () => {
  const warnings: string[] = []
  const wide = Array.from({ length: 1_500 }, (_, id) => ({ labels: { id: `"\n${id}` }, value: 1 }))
  const metrics = [
    metric('bad name', 'x', 1),
    metric('down_total', 'x', -1),
    metric('wide', 'x', wide),
    metric('empty', 'x', []),
  ]
  const lines = (await exposition(metrics, (problem) => warnings.push(problem))).match(/^troupe.*/gm)
  expect(lines).toHaveLength(1_000)
  expect(lines[0]).toBe(String.raw`troupe_wide{id="\"\n0"} 1`)
  expect(warnings).toHaveLength(3)
})

test("samples whole traces, and obeys the caller's decision", async () => {
  await using node = await startNode()
  const recorder = new SpanRecorder(node.runtime, { key: 'traceparent', prefix: '', ratio: 0.5 })
  node.runtime.intercept(recorder.intercept)
  const [a] = [await node.spawn(relay, 'a'), await node.spawn(relay, 'b')]
  const spansOf = async (traceparent: string) => {
    for (let index = 0; index < 100; index++) await a.ask('pass', ['b'], { metadata: { traceparent } })
    return recorder.take().spans
  }
  const traces = [...Map.groupBy(await spansOf('malformed'), ({ traceId }) => traceId).values()]
  expect(new Set(traces.map(({ length }) => length))).toEqual(new Set([2]))
  expect(traces.length).toBeLessThan(100)
  const parent = `00-${'a'.repeat(32)}-${'b'.repeat(16)}`
  expect(await spansOf(`${parent}-00`)).toEqual([])
  expect((await spansOf(`${parent}-01`)).map(({ traceId }) => traceId)).toEqual(
    Array(200).fill('a'.repeat(32)),
  )
})

test.each([
  { otlpEndpoint: 'not a url' },
  { sampleRatio: 2 },
  { otlpHeaders: 'no value', otlpEndpoint: 'http://127.0.0.1:1' },
])('refuses the configuration %o', async (telemetry) => {
  await expect(startNode({ apps: [telemetryApp], config: { telemetry } })).rejects.toThrow(
    Object.keys(telemetry)[0],
  )
})

test('passes on whole members of the W3C headers, and no state without a valid parent', () => {
  const ids = `${'a'.repeat(32)}-${'b'.repeat(16)}-01`
  const lists = { tracestate: 'a=1', baggage: 'user=ada' }
  expect(traceMetadata({ traceparent: `cc-${ids}-more`, ...lists })).toEqual({
    traceparent: `00-${ids}`,
    ...lists,
  })
  for (const traceparent of [`ff-${ids}`, `00-${ids}-more`, `cc-${ids}more`, undefined])
    expect(traceMetadata({ traceparent, ...lists })).toEqual({ baggage: 'user=ada' })
  expect(traceMetadata({ baggage: `a=1,b=${'x'.repeat(8_000)}` })).toEqual({ baggage: 'a=1' })
})
