// Pipelines on APIs that are edited during each reading, or that have a spent quota.
import { once } from 'node:events'
import { writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import { join } from 'node:path'
import { runPipelineFile } from 'troupe/pipelines'

/** `respond` returns the body, and optionally a status and headers. */
export async function pipelineOn(folder: string, respond, read: object = {}, settings: object = {}) {
  const server = createServer((request, response) => {
    const [body, status = 200, headers] = respond(new URL(request.url, url).searchParams)
    response.writeHead(status, { 'content-type': 'application/json', ...headers }).end(JSON.stringify(body))
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const url = `http://127.0.0.1:${server.address().port}/`
  const file = join(folder, 'sync.json')
  const tasks = { source: { read: { connector: 'http', url, records: 'items', ...read } } }
  writeFileSync(file, JSON.stringify({ name: 'sync', retry: { attemptsMax: 1 }, ...settings, tasks }))
  return {
    run: () => runPipelineFile(file).then(({ status }) => status),
    [Symbol.asyncDispose]: () => server[Symbol.asyncDispose](),
  }
}

/** Its users edit an old ticket before every third page. `run` returns the number of requests. */
export async function busyPipeline(folder: string) {
  let [days, pages, edited] = [0, 0, 0]
  const now = () => new Date(Date.UTC(2020, 0, ++days)).toISOString()
  const tickets = Array.from({ length: 20 }, (_, id) => ({ id, at: now() }))
  function respond(params: URLSearchParams) {
    const [since, after] = [Date.parse(params.get('since')) || 0, params.get('after')]
    if (after !== null && ++pages % 3 === 0) tickets[edited++].at = now()
    const rest = tickets
      .filter(({ at }) => Date.parse(at) >= since && at > (after ?? ''))
      .toSorted((a, b) => a.at.localeCompare(b.at))
    return [{ items: rest.slice(0, 4), next: rest.length > 4 ? `?after=${rest[3].at}` : null }]
  }
  const pipeline = await pipelineOn(folder, respond, { cursor: 'at', cursorParam: 'since' })
  async function run() {
    pages = 0
    return [await pipeline.run(), pages + 1]
  }
  return { ...pipeline, run }
}

/** After `spend`, the API refuses the request for its second page once, for longer than the pipeline's timeout. */
export async function limitedPipeline(folder: string) {
  let isSpent = false
  function respond(params: URLSearchParams) {
    // Validation reads only a sample, which the first page fills.
    if (!params.has('page'))
      return [{ items: Array.from({ length: 2_000 }, (_, id) => ({ id })), next: '?page=2' }]
    if (!isSpent) return [{ items: [{ id: -1 }], next: null }]
    isSpent = false
    return [{}, 429, { 'retry-after': '4' }]
  }
  return {
    ...(await pipelineOn(folder, respond, {}, { timeoutMs: 3_000 })),
    spend: () => void (isSpent = true),
  }
}
