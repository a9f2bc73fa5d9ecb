// Parses and validates the multiaddrs that this transport supports.
import { multiaddr } from '@multiformats/multiaddr'
import { Fault } from '../../runtime/faults/fault.ts'
import type { Multiaddr } from '@multiformats/multiaddr'
import type { PeerId } from '../../runtime/contracts/transport.ts'

/** The longest address, in characters: a host name, a relay and two peer ids. */
export const addressCharactersMax: number = 512
/** The most addresses of one list. */
export const addressesMax: number = 32

/** The head start of TCP addresses over WebSocket addresses. A firewall that drops packets makes them time out. */
export const fallbackMs: number = 1_000

/** Allowed protocol sequences. `/tls` is optional because the port always uses TLS. */
const directForm = /^(?:ip4|ip6|dns|dns4|dns6),tcp(?:,tls)?(?:,p2p)?$/
/** Here `/tls` means HTTPS around the WebSocket, and `/http-path` is the prefix of the service's routes. */
const webSocketForm = /^(?:ip4|ip6|dns|dns4|dns6),tcp(?:,tls)?,ws(?:,http-path)?(?:,p2p)?$/
/** libp2p's relay client does not accept `/http-path`. */
const relayForm = /^(?:ip4|ip6|dns|dns4|dns6),tcp(?:,tls)?(?:,ws)?,p2p$/
const relayedForm = /^(?:ip4|ip6|dns|dns4|dns6),tcp(?:,tls)?(?:,ws)?,p2p,p2p-circuit(?:,p2p)?$/
const listenForm = /^(?:ip4|ip6),tcp(?:,tls)?$/

export interface HostPort {
  readonly host: string
  readonly port: number
}

export function isDirect(address: Multiaddr): boolean {
  return directForm.test(formOf(address))
}

export function isWebSocket(address: Multiaddr): boolean {
  return webSocketForm.test(formOf(address))
}

/** Like `isWebSocket`, for an address that has not been validated. */
export function isWebSocketText(address: string): boolean {
  return /\/ws(?:\/|$)|:\/\//.test(address)
}

export function isRelayed(address: Multiaddr): boolean {
  return relayedForm.test(formOf(address))
}

/** For a relayed address, returns the relay's host and port. */
export function hostPort(address: Multiaddr): HostPort {
  const [host, port] = address.getComponents()
  return { host: host?.value ?? '', port: Number(port?.value) }
}

/** The trailing peer id, if any. */
export function peerOf(address: Multiaddr): PeerId | undefined {
  const last = address.getComponents().at(-1)
  return last?.name === 'p2p' ? last.value : undefined
}

/** Appends the peer id unless it is already present. */
export function withPeer(address: Multiaddr, peer: PeerId): Multiaddr {
  return peerOf(address) === peer ? address : address.encapsulate(`/p2p/${peer}`)
}

/** @throws {Fault} `address-unusable` */
export function listenAddress(text: string): Multiaddr {
  const address = parsed(text, 'listen at')
  if (listenForm.test(formOf(address))) return address
  throw unusable('listen at', text, 'it is not of the form /ip4/<address>/tcp/<port>')
}

/** An address of a relay, with its peer id. @throws {Fault} `address-unusable` */
export function relayAddress(text: string): Multiaddr {
  const address = parsed(text, 'use the relay')
  if (relayForm.test(formOf(address))) return address
  throw unusable(
    'use the relay',
    text,
    'it is not of the form /ip4/<address>/tcp/<port>/p2p/<peer id>, or https://<host>/p2p/<peer id> without a path',
  )
}

/**
 * Parses an advertised address.
 * @throws {Fault} `address-unusable`
 */
export function announceAddress(text: string): Multiaddr {
  const address = parsed(text, 'announce')
  if (isDirect(address) || isWebSocket(address)) return address
  throw unusable('announce', text, 'it is neither /ip4/<address>/tcp/<port> nor the URL of a service')
}

/** An address to dial, with the peer's id at its end if that is known. @throws {Fault} `address-unusable` */
export function dialAddress(text: string, peer: PeerId | undefined): Multiaddr {
  const address = parsed(text, 'dial')
  if (!isDirect(address) && !isWebSocket(address) && !isRelayed(address)) {
    throw unusable(
      'dial',
      text,
      'it is neither /ip4/<address>/tcp/<port> nor a relay address followed by /p2p-circuit',
    )
  }
  const named = peerOf(address)
  if (named === undefined && peer === undefined && isRelayed(address)) {
    throw unusable('dial', text, 'a relayed address requires a target peer id')
  }
  if (named !== undefined && peer !== undefined && named !== peer) {
    throw unusable('dial', text, `its peer id is not ${peer}`)
  }
  return peer === undefined ? address : withPeer(address, peer)
}

export function unusable(attempted: string, text: string, reason: string, cause?: unknown): Fault {
  return new Fault('address-unusable', `Cannot ${attempted} ${JSON.stringify(shown(text))}: ${reason}`, {
    hint: 'Use HOST:PORT or /ip4/<address>/tcp/<port>, with an address of this machine.',
    ...(cause === undefined ? {} : { cause }),
  })
}

function parsed(text: string, attempted: string): Multiaddr {
  if (text.length > addressCharactersMax) {
    throw unusable(attempted, text, `it has ${text.length} characters; the limit is ${addressCharactersMax}`)
  }
  try {
    return multiaddr(expandHostPort(expandUrl(text)))
  } catch (error) {
    throw unusable(attempted, text, 'it is not a multiaddr or HOST:PORT', error)
  }
}

/** Rewrites a service's URL as `HOST:PORT/tls/ws`, keeping a `/p2p/…` suffix. */
function expandUrl(text: string): string {
  if (!/^(?:http|ws)s?:\/\//.test(text)) return text
  const { protocol, hostname, port, pathname, username, password, search, hash } = new URL(text)
  if (username + password + search + hash !== '') throw new Error('the URL has credentials or a query')
  const isSecure = protocol.endsWith('s:')
  const [, path = '', peer = ''] = /^\/(.*?)\/?((?:(?<=\/)p2p\/\w+)?)$/.exec(pathname) ?? []
  const parts = [
    `${hostname}:${port || (isSecure ? 443 : 80)}`,
    isSecure ? 'tls/ws' : 'ws',
    path && `http-path/${encodeURIComponent(path)}`,
    peer,
  ]
  // A certificate for `localhost` may not name its IP address.
  return parts
    .filter(Boolean)
    .join('/')
    .replace(/^localhost:/, '/dns/localhost/tcp/')
}

/** Rewrites `HOST:PORT` and `[IPv6]:PORT` as a multiaddr, keeping a `/p2p/…` suffix. */
function expandHostPort(text: string): string {
  const [, ip6, host = '', port] = /^(?:\[([^\]]+)\]|([\w.-]+)):(\d+(?:\/.*)?)$/.exec(text) ?? []
  if (port === undefined) return text
  if (ip6 !== undefined) return `/ip6/${ip6}/tcp/${port}`
  if (host === 'localhost') return `/ip4/127.0.0.1/tcp/${port}`
  return `/${/^[\d.]+$/.test(host) ? 'ip4' : 'dns'}/${host}/tcp/${port}`
}

function formOf(address: Multiaddr): string {
  return address
    .getComponents()
    .map(({ name }) => name)
    .join()
}

function shown(text: string): string {
  return text.length > 80 ? `${text.slice(0, 80)}…` : text
}
