// Reads the URLs of a service, and describes the failure to reach it.
import { Fault } from '../../runtime/faults/fault.ts'

export function connectionLost(url: string, reason: string): Fault {
  return new Fault('connection-lost', `The connection to ${url} was lost: ${reason}`, {
    hint: 'The request may have taken effect. Retry it if that is safe, or use an idempotency key.',
    outcome: 'unknown',
  })
}

export function isPath(url: string): boolean {
  return /^\/(?!\/)/.test(url)
}

/** @throws {Fault} `url-invalid` */
export function pageUrl(path: string, location: { origin: string } | undefined): string {
  if (location === undefined) throw needsPage(path)
  return `${location.origin}${path}`
}

export function needsPage(path: string): Fault {
  return new Fault('url-invalid', `Cannot connect to "${path}": a path works only in a browser`, {
    hint: 'Pass a whole URL. To render a page on the server, read through the result of service.mount().',
  })
}

/** Reads a service's base URL. `HOST:PORT` means HTTP. @throws {Fault} `url-invalid` */
export function serviceUrl(text: string): URL {
  const url = parseUrl(text.includes('://') ? text.replace(/^ws/, 'http') : `http://${text}`)
  if (url !== null && /^https?:$/.test(url.protocol))
    return new URL(url.pathname.replace(/\/?$/, '/'), url.origin)
  throw new Fault('url-invalid', `Cannot connect to "${text}": it is not an HTTP URL`, {
    hint: 'Pass the URL that "troupe serve" printed, such as http://127.0.0.1:7400.',
  })
}

export function unreachable(url: string, reason: string = 'no connection could be opened'): Fault {
  return new Fault('service-unreachable', `Cannot reach ${url}: ${reason}`, {
    hint: 'Check the URL, and that "troupe serve" is running there.',
  })
}

export function clientClosed(): Fault {
  return new Fault('client-closed', 'Cannot complete the request: the client is closed', {
    hint: 'Call connect() again.',
    outcome: 'unknown',
  })
}

export function requestCancelled(): Fault {
  return new Fault('command-cancelled', 'The request was cancelled', {
    hint: 'It may have taken effect already.',
    outcome: 'unknown',
  })
}

/** Safari has `URL.parse` only from version 18. */
function parseUrl(text: string): URL | null {
  try {
    return new URL(text)
  } catch {
    return null
  }
}
