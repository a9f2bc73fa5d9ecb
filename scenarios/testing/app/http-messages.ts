// Converts between the messages of `node:http` and those of `fetch`.
import { request as startRequest } from 'node:http'
import { Readable } from 'node:stream'
import type { IncomingMessage, ServerResponse } from 'node:http'
import type { Socket } from 'node:net'

const bodilessStatuses: ReadonlySet<number> = new Set([204, 205, 304])

export async function readRequest(url: string, incoming: IncomingMessage): Promise<Request> {
  const init = {
    method: incoming.method ?? 'GET',
    headers: headersOf(incoming),
    body: await bodyOf(incoming),
  }
  return new Request(url, init)
}

export async function writeResponse(response: Response, outgoing: ServerResponse): Promise<void> {
  outgoing.writeHead(response.status, [...response.headers].flat())
  for await (const chunk of response.body ?? []) outgoing.write(chunk)
  outgoing.end()
}

/** Like `fetch`, over a given connection. @param target the request line's; default: the path and query */
export async function fetchOver(connect: () => Socket, request: Request, target?: string): Promise<Response> {
  const { method, signal } = request
  const { pathname, search } = new URL(request.url)
  const options = {
    method,
    signal,
    path: target ?? pathname + search,
    headers: Object.fromEntries(request.headers),
  }
  const body = await bodyOf(request.body)
  const incoming = await new Promise<IncomingMessage>((resolve, reject) => {
    startRequest({ ...options, defaultPort: 80, createConnection: connect }, resolve)
      .on('error', (cause) =>
        reject(signal.aborted ? (signal.reason as Error) : new TypeError('fetch failed', { cause })),
      )
      .end(body)
  })
  const init = { status: incoming.statusCode ?? 500, headers: headersOf(incoming) }
  if (!bodilessStatuses.has(init.status))
    return new Response(Readable.toWeb(incoming) as ReadableStream, init)
  incoming.resume()
  return new Response(null, init)
}

function headersOf({ headersDistinct }: IncomingMessage): [string, string][] {
  return Object.entries(headersDistinct).flatMap(([name, values = []]) =>
    values.map((value): [string, string] => [name, value]),
  )
}

/** Null if it is empty, because some methods and statuses may not have a body. */
export async function bodyOf(chunks: AsyncIterable<Uint8Array> | null): Promise<Buffer<ArrayBuffer> | null> {
  const body = Buffer.concat(await Array.fromAsync(chunks ?? []))
  return body.length === 0 ? null : body
}
