// Gateway throughput against a bare Node.js proxy, memory with open streams, and semantic cache accuracy.
import { fork } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempDisposableSync } from 'node:fs'
import { createRequire } from 'node:module'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { startScriptedProvider } from 'troupe/gateway'
import { semantic } from './semantic.ts'
import type { ServerResponse } from 'node:http'
import type { Workloads } from '../standalone.ts'

const autocannon = createRequire(import.meta.url)('autocannon') as (
  options: object,
) => Promise<{ duration: number; '2xx': number }>
const prompt = { model: 'm', messages: [{ role: 'user', content: 'What is the capital of Austria?' }] }
const amount = 6_400
const runs = 3
const chunk = (choice: object) => `data: ${JSON.stringify({ choices: [choice] })}\n\n`

async function startServer(peer: string, upstream: string, cleanup: DisposableStack) {
  const folder = cleanup.use(mkdtempDisposableSync(join(tmpdir(), 'troupe-bench-')))
  const child = cleanup.adopt(
    fork(new URL('server.ts', import.meta.url), [peer, upstream, folder.path]),
    (one) => one.disconnect(),
  )
  const [{ url, key }] = (await once(child, 'message')) as [{ url: string; key: string }]
  return {
    peer,
    request: {
      url: `${url}/v1/chat/completions`,
      method: 'POST',
      headers: { 'content-type': 'application/json', authorization: `Bearer ${key}` },
    },
    rates: [] as number[],
    async peakMiB() {
      child.send('usage')
      const [usage] = (await once(child, 'message')) as [NodeJS.ResourceUsage]
      return usage.maxRSS / 1024
    },
  }
}

export const workloads: Workloads = {
  async throughput(report) {
    await using upstream = await startScriptedProvider(() => 'Vienna')
    using cleanup = new DisposableStack()
    const servers = await Promise.all(
      ['bare proxy', 'troupe'].map((peer) => startServer(peer, upstream.url, cleanup)),
    )
    // The first run warms up. Runs are interleaved, so that a change in load affects both servers.
    for (let run = 0; run <= runs; run++) {
      for (const { peer, request, rates } of servers) {
        const result = await autocannon({
          ...request,
          body: JSON.stringify(prompt),
          connections: 128,
          amount,
          sampleInt: 20,
          timeout: 60,
        })
        if (result['2xx'] !== amount)
          throw new Error(`${peer} answered ${result['2xx']} of ${amount} requests`)
        if (run > 0) rates.push(amount / result.duration)
      }
    }
    for (const { peer, rates } of servers)
      report({
        peer,
        runs,
        metric: 'rate',
        value: rates.toSorted((a, b) => a - b)[runs >> 1] ?? 0,
        unit: 'requests/s',
      })
  },

  async streams(report) {
    const open: ServerResponse[] = []
    await using upstream = await startScriptedProvider((_, response) => {
      open.push(response)
      response.write(chunk({ delta: { content: 'word ' } }).repeat(20))
      return undefined
    })
    using cleanup = new DisposableStack()
    const { peer, request, peakMiB } = await startServer('troupe', upstream.url, cleanup)
    const responses = await Promise.all(
      Array.from({ length: 1_000 }, () =>
        fetch(request.url, { ...request, body: JSON.stringify({ ...prompt, stream: true }) }),
      ),
    )
    for (const response of open)
      response.end(`${chunk({ delta: {}, finish_reason: 'stop' })}data: [DONE]\n\n`)
    const texts = await Promise.all(responses.map((response) => response.text()))
    report({
      peer,
      runs: 1,
      metric: 'completed',
      value: texts.filter((text) => text.includes('[DONE]')).length,
      unit: 'streams',
    })
    report({ peer, runs: 1, metric: 'peak memory', value: await peakMiB(), unit: 'MiB' })
  },

  semantic,
}
