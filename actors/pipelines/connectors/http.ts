// Reads paged JSON APIs and posts rows to them.
import { hash } from 'node:crypto'
import { setTimeout } from 'node:timers/promises'
import { Fault } from 'troupe'
import { parseDataJson, valueAt } from '../data/json.ts'
import { encodeValue, RecordWriter } from '../data/records.ts'
import { documentBytesMax } from '../formats/format.ts'
import { jsonLines, recordsIn, reportRecordsChoice } from '../formats/json.ts'
import type { Driver } from './connector.ts'

/** Pages that one task reads from an HTTP API. */
const httpPagesMax = 100_000

interface HttpOptions {
  readonly url: string
  readonly token?: string
  readonly headers?: Readonly<Record<string, string>>
  readonly path?: string
  readonly search?: Readonly<Record<string, string>>
  readonly records?: string
  readonly next?: string
  readonly tokenParam?: string
  readonly pageParam?: string
  readonly offsetParam?: string
  readonly cursorParam?: string
}

export const http: Driver<HttpOptions> = {
  async read(options, { workspace, cursor, limit = Infinity, typing }) {
    const writer = new RecordWriter(workspace)
    const seen = new Set<string>()
    let url: URL | undefined = firstUrl(options)
    if (cursor !== undefined && options.cursorParam !== undefined)
      url.searchParams.set(options.cursorParam, cursor.value)
    while (url !== undefined && writer.rows < limit) {
      const response = await request(options, url, workspace.signal)
      const text = await readBody(response)
      const digest = hash('sha1', `${response.headers.get('link')}${text}`)
      if (seen.has(digest) || seen.size >= httpPagesMax) {
        throw new Fault(
          'paging-invalid',
          `${url.pathname} repeats a page or has more than ${httpPagesMax} pages`,
          {
            hint: 'Check the paging options against the API.',
          },
        )
      }
      seen.add(digest)
      const document = response.status === 204 ? [] : parseDataJson(text)
      if (seen.size === 1 && options.records === undefined) reportRecordsChoice(workspace, document)
      const records = recordsIn(document, options.records)
      for (const record of records) writer.add(record)
      url = nextUrl(options, url, response, document, records.length)
    }
    return { table: await writer.finish(typing) }
  },

  async write(options, table, { workspace, loadId }) {
    let offset = 0
    for await (const lines of jsonLines(workspace, table)) {
      const post = { body: `[${lines.join(',')}]`, id: `${loadId}:${offset}` }
      const response = await request(options, firstUrl(options), workspace.signal, post)
      await response.body?.cancel()
      offset += lines.length
    }
  },
}

function firstUrl({ url: base, path, search = {}, pageParam }: HttpOptions): URL {
  const url = new URL(base)
  if (path !== undefined) {
    const prefix = url.pathname.replace(/\/?$/, '/')
    const [pathname = '', query] = path.replace(/^\//, '').split('?')
    url.pathname = prefix + pathname
    for (const [name, value] of new URLSearchParams(query)) url.searchParams.append(name, value)
    if (!url.pathname.startsWith(prefix)) {
      throw new Fault('path-denied', `The path "${path}" leads out of the base URL`, {
        hint: 'Remove ".." from it.',
      })
    }
  }
  for (const [name, value] of Object.entries(search)) url.searchParams.set(name, value)
  if (pageParam !== undefined && !url.searchParams.has(pageParam)) url.searchParams.set(pageParam, '1')
  return url
}

function nextUrl(
  options: HttpOptions,
  url: URL,
  response: Response,
  document: unknown,
  count: number,
): URL | undefined {
  const next = new URL(url)
  const counter = options.pageParam ?? options.offsetParam
  if (counter !== undefined) {
    const step = options.pageParam === undefined ? count : 1
    next.searchParams.set(counter, String(Number(url.searchParams.get(counter)) + step))
    return count === 0 ? undefined : next
  }
  const link = /<([^>]*)>[^,]*;\s*rel="?next\b/.exec(response.headers.get('link') ?? '')?.[1]
  const value = (options.next === undefined ? link : valueAt(document, options.next)) ?? ''
  if (value === '' || value === false) return undefined
  const [, text] = encodeValue(value)
  if (options.tokenParam === undefined) return new URL(text, url)
  next.searchParams.set(options.tokenParam, text)
  return next
}

/** Follows redirects and retries throttled requests. Credentials go only to the configured origin. */
async function request(
  options: HttpOptions,
  url: URL,
  signal: AbortSignal,
  post?: { body: string; id: string },
): Promise<Response> {
  const headers = new Headers({ accept: 'application/json', ...options.headers })
  if (options.token !== undefined) headers.set('authorization', `Bearer ${options.token}`)
  if (post !== undefined) {
    headers.set('content-type', 'application/json')
    headers.set('idempotency-key', post.id)
  }
  for (let attempt = 1; ; attempt++) {
    if (url.origin !== new URL(options.url).origin) {
      throw new Fault('paging-invalid', `The API refers to another origin, ${url.origin}`, {
        hint: 'Set url to the origin that serves the data.',
      })
    }
    const response = await fetch(url, {
      headers,
      signal,
      redirect: 'manual',
      ...(post && { method: 'POST', body: post.body }),
    })
    if (response.ok) return response
    await response.body?.cancel()
    const location = post === undefined ? response.headers.get('location') : null
    if (attempt > 5 || (location === null && ![429, 502, 503, 504].includes(response.status))) {
      throw new Fault('connector-failed', `${url.origin}${url.pathname} returned status ${response.status}`, {
        hint: 'Check the URL and the credentials.',
      })
    }
    if (location === null) await setTimeout(retryDelayMs(response, attempt), undefined, { signal })
    else url = new URL(location, url)
  }
}

function retryDelayMs(response: Response, attempt: number): number {
  const header = response.headers.get('retry-after') ?? ''
  const askedMs = /^\d+$/.test(header) ? Number(header) * 1000 : Date.parse(header) - Date.now()
  return askedMs >= 0 ? Math.min(askedMs, 300_000) : 100 * 2 ** attempt
}

async function readBody(response: Response): Promise<string> {
  const chunks = []
  let size = 0
  for await (const chunk of (response.body ?? []) as AsyncIterable<Uint8Array>) {
    size += chunk.length
    if (size > documentBytesMax) {
      throw new Fault('file-too-large', `A page has more than ${documentBytesMax} bytes`, {
        hint: 'Request smaller pages.',
      })
    }
    chunks.push(chunk)
  }
  return new TextDecoder().decode(Buffer.concat(chunks))
}
