// The Host, Origin and rate checks that HTTP requests and WebSocket frames share.
import { isIP } from 'node:net'
import { escapeText } from '../../../../runtime/faults/escape.ts'
import { Fault } from '../../../../runtime/faults/fault.ts'
import { RateLimiter } from '../../../platform/rate-limiter.ts'
import { proxyHopsOf, requestsPerSecondMaxDefault } from '../http-options.ts'
import type { IncomingHttpHeaders } from 'node:http'
import type { Clock } from '../../../../runtime/contracts/clock.ts'
import type { Caller } from '../../../commands/framework/access.ts'
import type { HttpOptions } from '../http-options.ts'

/** The parts of a request that say where it is from. */
export interface RequestSource {
  readonly headers: IncomingHttpHeaders
  readonly socket: { readonly remoteAddress?: string | undefined }
}

export class RequestGuard {
  readonly #options: HttpOptions
  readonly #origins: () => readonly string[]
  readonly #requests: RateLimiter
  #acceptedHost: string | undefined

  /** @param origins the other origins whose pages may call the API */
  constructor(options: HttpOptions, origins: () => readonly string[], clock: Clock) {
    const { requestsPerSecondMax: limit = requestsPerSecondMaxDefault } = options
    this.#requests = new RateLimiter(clock, { limit, everyMs: 1_000 })
    this.#origins = origins
    this.#options = options
  }

  /** Stops DNS rebinding and cross-site requests. @throws {Fault} `host-forbidden` `origin-forbidden` */
  checkSource(request: RequestSource): void {
    const { host = '', origin = '' } = request.headers
    if (host !== this.#acceptedHost && !this.#allowsHost(host)) {
      throw new Fault('host-forbidden', `Cannot serve the host name "${escapeText(host, 100)}"`, {
        hint: 'Add it with --allowed-host, or to http.allowedHosts.',
      })
    }
    this.#acceptedHost = host
    if (this.trustsOrigin(request) || this.#options.corsOrigins?.includes('*') === true) return
    throw new Fault('origin-forbidden', `Cannot serve a page from "${escapeText(origin, 100)}"`, {
      hint: 'Add it with --cors-origin, or to http.corsOrigins.',
    })
  }

  /** Whether the request's cookie may be used. */
  trustsOrigin({ headers }: RequestSource): boolean {
    const { origin, host } = headers
    if (origin === undefined || this.#origins().includes(origin)) return true
    const forwarded = proxyHopsOf(this.#options) > 0 ? headers['x-forwarded-host'] : undefined
    return URL.parse(origin)?.host === (forwarded ?? host ?? '')
  }

  /** The administrator token is exempt. @throws {Fault} `rate-limited` */
  checkRate(caller: Caller, request: RequestSource): void {
    if (caller.kind === 'system') return
    const key =
      caller.kind === 'anonymous' ? `address ${addressOf(request, this.#options)}` : `caller ${caller.id}`
    if (this.#requests.take(key)) return
    const { limit } = this.#requests
    throw new Fault('rate-limited', `Cannot accept more than ${limit} requests per second from one caller`, {
      hint: 'Retry in a second, or raise --requests-per-second-max.',
    })
  }

  /** Gives an anonymous caller the attribute `address`, by which commands can limit attempts. */
  withAddress(caller: Caller, request: RequestSource): Caller {
    return caller.kind === 'anonymous'
      ? { ...caller, attributes: { address: addressOf(request, this.#options) } }
      : caller
  }

  #allowsHost(host: string): boolean {
    const { allowedHosts = [], tlsCert } = this.#options
    const name = host
      .toLowerCase()
      .replace(/:\d+$/, '')
      .replace(/^\[(.*)\]$/, '$1')
    if (name === 'localhost' || isIP(name) !== 0) return true
    if (allowedHosts.length === 0) return proxyHopsOf(this.#options) > 0 || tlsCert !== undefined
    return allowedHosts.some((allowed) => allowed.toLowerCase() === name)
  }
}

/** Each proxy appends one address. Any before those come from the client, which can invent them. */
export function addressOf({ headers, socket }: RequestSource, options: HttpOptions): string | undefined {
  const hops = proxyHopsOf(options)
  const forwarded = hops > 0 ? headers['x-forwarded-for'] : undefined
  return typeof forwarded === 'string' ? forwarded.split(',').slice(-hops)[0]?.trim() : socket.remoteAddress
}
