// Sandbox overhead against bare QuickJS, memory per script, and the time to stop a runaway script.
import { getQuickJS } from 'quickjs-emscripten'
import { Fault } from 'troupe'
import { loadScript } from 'troupe/sandbox'
import type { Workloads } from '../standalone.ts'

const source = `function onEvent(event) {
  let sum = 0
  for (let i = 0; i < event.work; i++) sum += i % 7
  return { say: 'Hello, ' + event.from, sum }
}`

function cpuMicroseconds(count: number, work: (index: number) => unknown): number {
  const before = process.threadCpuUsage()
  for (let index = 0; index < count; index++) work(index)
  const { user, system } = process.threadCpuUsage(before)
  return (user + system) / count
}

export const workloads: Workloads = {
  async call(report) {
    const script = await loadScript(source)
    using context = (await getQuickJS()).newContext()
    using bare = context.evalCode(`${source}; (json) => JSON.stringify(onEvent(JSON.parse(json)))`).unwrap()
    const peers = {
      troupe: (event: object) => script.call('onEvent', [event]),
      quickjs(event: object): unknown {
        using input = context.newString(JSON.stringify(event))
        using output = context.callFunction(bare, context.undefined, input).unwrap()
        return JSON.parse(context.getString(output))
      },
    }
    for (const work of [10_000, 10]) {
      for (const [peer, call] of Object.entries(peers)) {
        const run = () => cpuMicroseconds(work === 10 ? 8_000 : 200, () => call({ from: 'Ada', work }))
        const value = Math.min(...Array.from({ length: 7 }, run))
        report({ peer, metric: `${work} iterations`, value, unit: 'µs CPU', runs: 7 })
      }
    }
  },

  async thousand(report) {
    const scripts = await Promise.all(Array.from({ length: 1_000 }, () => loadScript(source)))
    const value = cpuMicroseconds(5_000, (index) =>
      scripts[index % 1_000]?.call('onEvent', [{ from: 'Ada', work: 10 }]),
    )
    report({ peer: 'troupe', metric: 'call with a switch', value, unit: 'µs CPU' })
    report({
      peer: 'troupe',
      metric: 'process memory',
      value: process.memoryUsage.rss() / 2 ** 20,
      unit: 'MiB',
    })
  },

  async runaway(report) {
    const bodies = {
      loop: 'for (;;);',
      regex: '/(a+)+$/.test("a".repeat(60) + "b")',
      memory: 'for (let a;;) a = [a]',
    }
    for (const [metric, body] of Object.entries(bodies)) {
      const script = await loadScript(`function run() { ${body} }`)
      const microseconds = cpuMicroseconds(5, () => {
        try {
          script.call('run')
        } catch (error) {
          if (!Fault.is(error) || !error.code.endsWith('-exceeded')) throw error
        }
      })
      report({ peer: 'troupe', metric, value: microseconds / 1_000, unit: 'ms CPU', runs: 5 })
    }
  },
}
