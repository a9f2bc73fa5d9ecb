// Sends the requests of `node:http`, `node:https` and Node.js's own `fetch` to a function instead of the network.
// SDKs save `fetch` or `request` when they are loaded, so the patches are one level below those functions.
import { AsyncResource } from 'node:async_hooks'
import { Agent } from 'node:http'
import { replaceMember } from '../determinism-guard.ts'
import { bodyOf, readRequest, writeResponse } from '../../testing/app/http-messages.ts'
import { connectInMemory } from './memory-http.ts'
import type { ClientRequest, IncomingMessage, RequestOptions, ServerResponse } from 'node:http'
import type { Clock } from '../../../runtime/contracts/clock.ts'

/** Rejects as `fetch` does, with the network's error as the cause. */
type Send = (request: Request) => Promise<Response>

export function patchHttpAgents(undo: DisposableStack, send: Send, clock: () => Clock): void {
  function addRequest(request: ClientRequest, { port, timeout }: RequestOptions): void {
    const host = request.host.includes(':') ? `[${request.host}]` : request.host
    const sendAsCaller = AsyncResource.bind(send)
    const forward = async (incoming: IncomingMessage, outgoing: ServerResponse): Promise<void> => {
      const { path, protocol } = request
      // A request to a proxy has the whole URL as its path.
      const url = path.startsWith('/') ? `${protocol}//${host}:${port}${path}` : path
      await writeResponse(await sendAsCaller(await readRequest(url, incoming)), outgoing)
    }
    const socket = connectInMemory({ client: clock(), server: clock() }, (incoming, outgoing) => {
      forward(incoming, outgoing).catch((error: unknown) => socket.destroy(networkError(error)))
    })
    if (timeout !== undefined) socket.setTimeout(timeout)
    request.onSocket(socket)
  }
  undo.defer(replaceMember(Agent.prototype, 'addRequest', addRequest))
}

interface DispatchOptions {
  readonly origin: string | URL
  readonly path: string
  readonly method: string
  readonly headers: Record<string, string>
  readonly body: AsyncIterable<Uint8Array> | null
}

/** What `fetch` passes to a dispatcher up to undici 7, which Node.js 24 has. */
interface LegacyHandler {
  onConnect(abort: (reason: unknown) => void): void
  onHeaders(status: number, headers: Buffer[], resume: () => void, statusText: string): void
  onData(chunk: Uint8Array): void
  onComplete(trailers: Buffer[]): void
  onError(error: unknown): void
}

/** The same from undici 8 on. */
interface Handler {
  onRequestStart(controller: object): void
  onResponseStart(controller: object, status: number, headers: object, statusText: string): void
  onResponseData(controller: object, chunk: Uint8Array): void
  onResponseEnd(controller: object, trailers: object): void
  onResponseError(controller: object, error: unknown): void
}

export function patchFetchDispatcher(undo: DisposableStack, send: Send): void {
  // Loads undici, which then creates the real dispatcher.
  void new Headers()
  const dispatcher = {
    dispatch(options: DispatchOptions, handler: Handler | LegacyHandler): boolean {
      void dispatch(send, options, handler)
      return true
    },
  }
  for (const version of [1, 2]) {
    const key = Symbol.for(`undici.globalDispatcher.${version}`)
    const real: unknown = Reflect.get(globalThis, key)
    Reflect.set(globalThis, key, dispatcher)
    undo.defer(() => void Reflect.set(globalThis, key, real))
  }
}

async function dispatch(send: Send, options: DispatchOptions, given: Handler | LegacyHandler): Promise<void> {
  const aborter = new AbortController()
  const abort = (reason: unknown): void => aborter.abort(reason)
  const controller = { abort, pause: ignore, resume: ignore, rawHeaders: [] as Buffer[] }
  const handler: Handler =
    'onRequestStart' in given
      ? given
      : {
          onRequestStart: () => given.onConnect(abort),
          onResponseStart: (_, status, __, text) =>
            given.onHeaders(status, controller.rawHeaders, ignore, text),
          onResponseData: (_, chunk) => given.onData(chunk),
          onResponseEnd: () => given.onComplete([]),
          onResponseError: (_, error) => given.onError(error),
        }
  try {
    handler.onRequestStart(controller)
    const { origin, path, method, headers } = options
    const init = { method, headers, body: await bodyOf(options.body), signal: aborter.signal }
    const response = await send(new Request(new URL(origin).origin + path, init))
    controller.rawHeaders = [...response.headers].flat().map((text) => Buffer.from(text, 'latin1'))
    handler.onResponseStart(
      controller,
      response.status,
      Object.fromEntries(response.headers),
      response.statusText,
    )
    for await (const chunk of response.body ?? []) {
      aborter.signal.throwIfAborted()
      handler.onResponseData(controller, chunk as Uint8Array)
    }
    handler.onResponseEnd(controller, {})
  } catch (error) {
    handler.onResponseError(controller, networkError(error))
  }
}

function networkError(error: unknown): Error {
  return (error instanceof TypeError ? (error.cause ?? error) : error) as Error
}

function ignore(): void {}
