// Where a node of a store listens for other nodes.
import { isIP } from 'node:net'
import type { Host } from '../../../runtime/cell/cell.ts'
import type { StoreOptions } from '../../store-options.ts'

const loopback = /^(\/ip[46]\/|\[)?(localhost|::1|127(\.\d+){3})\b/

/** Logs a loopback address now, because otherwise only the failed start of a second instance would show it. */
export function peerListenAddresses(
  { url, listen, announce, httpHost }: StoreOptions,
  host: Host,
): readonly string[] {
  const isServingOthers = httpHost !== undefined && !loopback.test(httpHost)
  const family = isServingOthers ? isIP(httpHost) : 0
  const addresses = listen ?? [family === 0 ? '/ip4/127.0.0.1/tcp/0' : `/ip${family}/${httpHost}/tcp/0`]
  if (httpHost !== undefined && announce === undefined && addresses.every((one) => loopback.test(one))) {
    const isDeployed = isServingOthers || !loopback.test(new URL(url).hostname)
    const message =
      'This node listens for other nodes on loopback only, so an instance on another machine or in another container, ' +
      'such as the next release, cannot start beside it. To allow that, set --listen 0.0.0.0:4001.'
    host.events.log(isDeployed ? 'warn' : 'info', { path: host.name }, message)
  }
  return addresses
}
