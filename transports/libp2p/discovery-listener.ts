// The callback for nodes discovered on the local network.
import type { PeerId } from '../../runtime/contracts/transport.ts'

/** Called for every mDNS response, without deduplication or authentication. */
export type DiscoveryListener = (peer: PeerId, addresses: readonly string[]) => void
