// What the inspector costs a node, and how it performs with 100,000 actors.
import { setTimeout as sleep } from 'node:timers/promises'
import { defineActor, startNode, startService } from 'troupe'
import { connect } from 'troupe/client'
import { SpanRecorder } from '../../node/commands/admin/tracing/span-recorder.ts'
import { entityList, writeCost } from './entities.ts'
import type { Node, Service } from 'troupe'
import type { Report, Workloads } from '../standalone.ts'

const counter = defineActor('counter', {
  state: () => ({ count: 0 }),
  on: { add: (self) => void self.state.count++, value: (self) => self.state.count },
})

const modes = ['bare node', 'no viewer', 'one viewer'] as const
type Mode = (typeof modes)[number]

const serve = (): Promise<Service> =>
  startService({ temporary: true, threads: 0, http: { listen: '127.0.0.1:0' } })

async function populate(node: Node, count: number): Promise<void> {
  for (let index = 0; index < count; index++) await node.spawn(counter, `counter/${index}`)
}

/** The viewer has the overview's feeds and runs in the node's process, so its own work is counted too. */
async function measure(mode: Mode, actors: number, read: (node: Node) => Promise<number>): Promise<number> {
  await using cleanup = new AsyncDisposableStack()
  const service = mode === 'bare node' ? undefined : cleanup.use(await serve())
  const node = service?.node ?? cleanup.use(await startNode())
  await populate(node, actors)
  if (service !== undefined && mode === 'one viewer') {
    const client = cleanup.use(connect(service.url, { token: service.token }))
    for (const stream of [
      client.stream('inspector cluster'),
      client.stream('inspector actors', { sort: 'restarts', limit: 5 }),
    ]) {
      const feed = stream[Symbol.asyncIterator]()
      await feed.next()
      // Ends with a fault when the client closes.
      Array.fromAsync({ [Symbol.asyncIterator]: () => feed }).catch(() => {})
    }
  }
  return await read(node)
}

/** CPU time of the thread that runs the actors, which other load on the machine distorts less than elapsed time. */
function cpuSeconds(): number {
  const { user, system } = process.threadCpuUsage()
  return (user + system) / 1e6
}

async function messageRate(node: Node): Promise<number> {
  const ref = await node.spawn(counter)
  const start = cpuSeconds()
  let handled = 0
  while (cpuSeconds() - start < 1) {
    for (let index = 0; index < 1_000; index++) ref.tell('add')
    handled = await ref.ask('value')
  }
  return handled / (cpuSeconds() - start)
}

async function idlePercent(): Promise<number> {
  await sleep(3_000)
  const start = cpuSeconds()
  await sleep(10_000)
  return (cpuSeconds() - start) * 10
}

async function throughput(report: Report): Promise<void> {
  const runs = 5
  const rates = new Map(modes.map((mode) => [mode, [] as number[]]))
  await measure('one viewer', 1_000, messageRate)
  for (let run = 0; run < runs; run++)
    for (const [mode, list] of rates) list.push(await measure(mode, 1_000, messageRate))
  for (const [peer, list] of rates) {
    const [slowest = 0, , median = 0, , fastest = 0] = list.toSorted((a, b) => a - b)
    report({ peer, metric: 'median', value: median, unit: 'messages per CPU second', runs })
    report({ peer, metric: 'spread', value: (100 * (fastest - slowest)) / median, unit: '%', runs })
  }
}

/** The cost of deciding not to sample, which every message pays while export is on. */
async function tracing(report: Report): Promise<void> {
  await using node = await startNode()
  const unit = 'messages per CPU second'
  report({ peer: 'off', metric: 'empty handler', value: await messageRate(node), unit })
  node.runtime.intercept(
    new SpanRecorder(node.runtime, { key: 'traceparent', prefix: '', ratio: 0 }).intercept,
  )
  report({ peer: 'on, unsampled', metric: 'empty handler', value: await messageRate(node), unit })
}

async function cpu(report: Report): Promise<void> {
  for (const actors of [1_000, 100_000])
    for (const peer of modes.slice(1))
      report({
        peer,
        metric: `${actors} idle actors`,
        value: await measure(peer, actors, idlePercent),
        unit: '% of the thread',
      })
}

const scrollFrames = `(async () => {
  const start = performance.now()
  for (let frame = 0; frame < 180; frame++) {
    document.querySelector('[role=treegrid]').scrollTop += 68
    await new Promise(requestAnimationFrame)
  }
  return 180000 / (performance.now() - start)
})()`

const firstRowsMs = `(async () => {
  while (!document.querySelector('[role=treegrid] a')) await new Promise(requestAnimationFrame)
  return performance.now()
})()`

async function browser(report: Report): Promise<void> {
  const { openInspector } = await import('../../test/support/browser.ts')
  await using service = await serve()
  await populate(service.node, 100_000)
  await using ui = await openInspector(service)
  const evaluate = async (metric: string, unit: string, script: string): Promise<void> =>
    report({ peer: 'troupe', metric, unit, value: await ui.page.evaluate<number>(script) })
  await evaluate(
    'first page',
    'KB',
    'performance.getEntries().reduce((sum, entry) => sum + (entry.encodedBodySize ?? 0), 0) / 1000',
  )
  await ui.page.goto(`${service.url}/livez`)
  const devtools = await ui.page.context().newCDPSession(ui.page)
  await devtools.send('Performance.enable')
  const pageCpuMs = async (): Promise<number> => {
    const { metrics } = await devtools.send('Performance.getMetrics')
    return 1_000 * (metrics.find(({ name }) => name === 'ThreadTime')?.value ?? Number.NaN)
  }
  const nodeBefore = cpuSeconds()
  await ui.page.goto(`${service.url}/#/actors`, { waitUntil: 'commit' })
  await evaluate('first rows of 100,000', 'ms', firstRowsMs)
  const loadedMs = await pageCpuMs()
  report({ peer: 'node', metric: 'first rows, CPU', value: 1_000 * (cpuSeconds() - nodeBefore), unit: 'ms' })
  report({ peer: 'page', metric: 'first rows, CPU', value: loadedMs, unit: 'ms' })
  await evaluate('scrolling', 'frames/s', scrollFrames)
  report({
    peer: 'page',
    metric: 'scrolling, CPU',
    value: ((await pageCpuMs()) - loadedMs) / 180,
    unit: 'ms per frame',
  })
}

export const workloads: Workloads = { throughput, cpu, browser, tracing, writes: writeCost, list: entityList }
