// The options of the HTTP server, and the rule that a routable address needs TLS or a proxy.
import { Fault } from '../../../runtime/faults/fault.ts'
import type { AddressInfo } from 'node:net'

/** The HTTP port when no address is given. If it is in use, a free port is taken. */
export const httpPortDefault = 7400
/** Size of a request body or a WebSocket frame. */
export const bodyBytesMaxDefault = 16_777_216
/** Requests per second for one caller, or for one address without a login. */
export const requestsPerSecondMaxDefault = 2_000
/** How long an idle connection stays open: longer than the usual 60 s of load balancers, so that they close it first. */
export const keepAliveMs = 72_000
/** How long a client may take to send the headers of a request. */
export const headersMsMax = 30_000
/** Proxies in front of a node. */
export const proxyHopsMax = 16

const addressPattern = /^(?:\[(.+)\]:|([\w.-]+)?:)?(\d{1,5})$/

export interface HttpOptions {
  /** `HOST:PORT` or `PORT`; default `127.0.0.1:7400`. Port 0 picks a free one. */
  readonly listen?: string | undefined
  /**
   * Whether callers without the role `view` get the text of a bug instead of a reference to the log. It is false under
   * `troupe serve` and true under `troupe dev`. Default false.
   */
  readonly showsBugs?: boolean | undefined
  /** Paths of PEM files. */
  readonly tlsCert?: string | undefined
  readonly tlsKey?: string | undefined
  /** A proxy terminates TLS: allows a routable address and trusts `X-Forwarded-*` headers. A number counts the proxies; `true` is one. */
  // Released programs read it as a boolean and set it to a number. No other type allows both.
  // oxlint-disable-next-line no-explicit-any
  readonly behindProxy?: any
  /** Accepted host names besides `localhost` and IP addresses. Default: none, or any with TLS or a proxy. */
  readonly allowedHosts?: readonly string[] | undefined
  /** Other origins whose pages may call the API. `*` allows all, but without cookies. */
  readonly corsOrigins?: readonly string[] | undefined
  readonly bodyBytesMax?: number | undefined
  readonly requestsPerSecondMax?: number | undefined
  /** Open WebSockets; default 10,000. */
  readonly socketsMax?: number | undefined
}

/** Validates the options and returns the address to bind. @throws {Fault} `address-invalid` `tls-required` */
export function listenAddress(options: HttpOptions): { host: string; port: number } {
  const { listen = String(httpPortDefault), tlsCert, tlsKey, corsOrigins = [] } = options
  const digits = addressPattern.exec(listen)?.[3]
  if (digits === undefined || Number(digits) > 65_535) {
    throw new Fault('address-invalid', `Cannot listen on "${listen}": expected HOST:PORT`, {
      hint: 'Use an address such as 127.0.0.1:7400 or [::1]:7400.',
    })
  }
  const origin = corsOrigins.find((one) => one !== '*' && URL.parse(one)?.origin !== one)
  if (origin !== undefined) {
    throw new Fault('address-invalid', `Cannot allow "${origin}" for CORS: it is not an origin`, {
      hint: 'Give a scheme and a host without a path, such as https://app.example.com.',
    })
  }
  if ((tlsCert === undefined) !== (tlsKey === undefined)) {
    throw new Fault('tls-required', 'Cannot use TLS: it needs both a certificate and a key', {
      hint: 'Pass --tls-cert and --tls-key.',
    })
  }
  const host = hostOf(listen)
  if (!isLoopback(host) && tlsCert === undefined && proxyHopsOf(options) === 0) {
    throw new Fault(
      'tls-required',
      `Cannot listen on "${listen}": tokens would cross the network unencrypted`,
      {
        hint: 'Pass --tls-cert and --tls-key, or --behind-proxy if a proxy terminates TLS.',
      },
    )
  }
  return { host, port: Number(digits) }
}

export function hostOf(listen = ''): string {
  const [, ipv6, name] = addressPattern.exec(listen) ?? []
  return ipv6 ?? name ?? '127.0.0.1'
}

export function proxyHopsOf({ behindProxy = false }: HttpOptions): number {
  return Number(behindProxy)
}

/** A wildcard address is shown as loopback. With TLS the first allowed host is used, which the certificate names. */
export function urlOf({ address, port }: AddressInfo, { tlsCert, allowedHosts = [] }: HttpOptions): string {
  const host = { '0.0.0.0': '127.0.0.1', '::': '::1' }[address] ?? address
  const literal = host.includes(':') ? `[${host}]` : host
  return tlsCert === undefined ? `http://${literal}:${port}` : `https://${allowedHosts[0] ?? literal}:${port}`
}

export function isLoopback(host: string): boolean {
  return /^(localhost|::1|127(\.\d+){3})$/.test(host)
}
