// Discovers nodes on the local network with mDNS. Results are untrusted; peers authenticate when dialled.
import { mdns } from '@libp2p/mdns'
import { addressesMax, isDirect } from './node-address.ts'
import type { PeerInfo } from '@libp2p/interface'
import type { Components } from './components.ts'
import type { DiscoveryListener } from './discovery-listener.ts'

/** Query interval. */
export const mdnsIntervalMsDefault: number = 10_000

/** The mdns methods used here, which its own type omits. */
export interface MdnsDiscovery extends EventTarget {
  start(): Promise<void>
  stop(): Promise<void>
}

/** @param cluster the cluster id; nodes of other clusters are ignored */
export function mdnsDiscovery(
  components: Components,
  cluster: string,
  found: DiscoveryListener,
): MdnsDiscovery {
  const make = mdns({ interval: mdnsIntervalMsDefault, serviceTag: `_${cluster}._troupe._udp.local` })
  const discovery = make(components) as unknown as MdnsDiscovery
  discovery.addEventListener('peer', (event) => {
    const { id, multiaddrs } = (event as CustomEvent<PeerInfo>).detail
    const direct = multiaddrs.filter((address) => isDirect(address)).slice(0, addressesMax)
    if (direct.length > 0) found(id.toString(), direct.map(String))
  })
  return discovery
}
