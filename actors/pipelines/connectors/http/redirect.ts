// Follows the redirect of a file to other origins. These requests have no credentials, and once a public address has
// answered, no later request goes to a private one.
import { lookup } from 'node:dns'
import { lookup as resolveHost } from 'node:dns/promises'
import { once } from 'node:events'
import { get as getHttp } from 'node:http'
import { get as getHttps } from 'node:https'
import { isIP } from 'node:net'
import ipaddr from 'ipaddr.js'
import { Fault } from 'troupe'
import type { IncomingMessage } from 'node:http'
import type { LookupFunction } from 'node:net'

export const redirectStatuses: ReadonlySet<number> = new Set([301, 302, 303, 307, 308])
const redirectsMax = 10

export const isPublicAddress = (address: string): boolean => ipaddr.process(address).range() === 'unicast'

const hostOf = ({ hostname }: URL): string => hostname.replaceAll(/[[\]]/g, '')

/** A name that cannot be resolved here, as behind a proxy, counts as public. */
export function hasPublicHost(url: URL): Promise<boolean> {
  return resolveHost(hostOf(url), { all: true }).then(
    (found) => found.some(({ address }) => isPublicAddress(address)),
    () => true,
  )
}

function refusal(problem: string): Fault {
  return new Fault('path-denied', `The URL of the file redirects ${problem}`, {
    hint: 'Set url to the address that serves the file.',
  })
}

const privateTarget = (): Fault => refusal('from a public address to a private one')

/** The socket connects to the addresses that were checked, which `fetch` cannot promise. */
const publicLookup: LookupFunction = (host, options, done) =>
  lookup(host, options, (error, found, family) => {
    const addresses = typeof found === 'string' ? [found] : (found ?? []).map(({ address }) => address)
    done(error ?? (addresses.every(isPublicAddress) ? null : privateTarget()), found, family)
  })

/** Returns the first response that is no redirect. Rejects with `path-denied`. */
export async function followRedirect(
  first: URL,
  { isFromPublic, signal }: { isFromPublic: boolean; signal: AbortSignal },
): Promise<IncomingMessage> {
  let [url, needsPublic] = [first, isFromPublic]
  for (let count = 0; count < redirectsMax; count++) {
    if (!/^https?:$/.test(url.protocol)) throw refusal(`to the scheme ${url.protocol}`)
    if (needsPublic && isIP(hostOf(url)) !== 0 && !isPublicAddress(hostOf(url))) throw privateTarget()
    const request = (url.protocol === 'https:' ? getHttps : getHttp)(url, {
      signal,
      // A pooled socket has not been checked.
      agent: false,
      headers: { accept: '*/*', 'accept-encoding': 'identity', 'user-agent': 'node' },
      ...(needsPublic && { lookup: publicLookup }),
    })
    const [response] = (await once(request, 'response')) as [IncomingMessage]
    // The body reports any later error.
    request.on('error', () => undefined)
    const { statusCode = 0, headers, socket } = response
    if (headers.location === undefined || !redirectStatuses.has(statusCode)) return response
    needsPublic ||= socket.remoteAddress === undefined || isPublicAddress(socket.remoteAddress)
    response.destroy()
    url = new URL(headers.location, url)
  }
  throw refusal(`more than ${redirectsMax} times`)
}
