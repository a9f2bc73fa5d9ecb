// What `fetch` does around each exchange with a service: it follows redirects, and decodes the body.
import { brotliDecompressSync, unzipSync } from 'node:zlib'

const redirectsMost = 20
const redirects = new Set([301, 302, 303, 307, 308])
const decoders = new Map<string | null, (bytes: ArrayBuffer) => Uint8Array>([
  ['gzip', unzipSync],
  ['deflate', unzipSync],
  ['br', brotliDecompressSync],
])

export async function fetchThrough(
  exchange: (request: Request, signal: AbortSignal) => Promise<Response>,
  request: Request,
): Promise<Response> {
  for (let count = 0; count <= redirectsMost; count++) {
    let response = await exchange(request.clone(), request.signal)
    const location = response.headers.get('location')
    if (!redirects.has(response.status) || location === null || request.redirect === 'manual') {
      const decode = decoders.get(response.headers.get('content-encoding'))
      if (decode !== undefined && response.body !== null)
        response = new Response(new Uint8Array(decode(await response.arrayBuffer())), response)
      if (response.body !== null) response = new Response(abortable(response.body, request), response)
      return Object.defineProperties(response, {
        url: { value: request.url, configurable: true },
        redirected: { value: count > 0, configurable: true },
      })
    }
    if (request.redirect === 'error') break
    request = await redirected(request, response.status, new URL(location, request.url))
  }
  throw new TypeError('fetch failed', { cause: new Error('unexpected redirect') })
}

/** It keeps the request, whose signal stops following the caller's once the request is garbage collected. */
function abortable(body: ReadableStream<Uint8Array>, request: Request): ReadableStream<Uint8Array> {
  // Opened on demand, since a mock may return one response many times to an app that reads only the status.
  let reader: ReadableStreamDefaultReader<Uint8Array> | undefined
  return new ReadableStream(
    {
      start(controller) {
        request.signal.addEventListener('abort', () => {
          controller.error(request.signal.reason)
          reader?.cancel(request.signal.reason).catch(() => undefined)
        })
      },
      async pull(controller) {
        reader ??= body.getReader()
        const { done, value } = await reader.read()
        request.signal.throwIfAborted()
        if (done) controller.close()
        else controller.enqueue(value)
      },
      cancel: (reason) => reader?.cancel(reason),
    },
    { highWaterMark: 0 },
  )
}

async function redirected(request: Request, status: number, url: URL): Promise<Request> {
  const { method, signal } = request
  const headers = new Headers(request.headers)
  if (url.origin !== new URL(request.url).origin)
    for (const name of ['authorization', 'cookie']) headers.delete(name)
  if (status === 303 ? method !== 'HEAD' : status < 303 && method === 'POST')
    return new Request(url, { headers, signal })
  return new Request(url, { method, headers, signal, body: request.body && (await request.arrayBuffer()) })
}
