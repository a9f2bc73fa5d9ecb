// The addresses at which an untrusted node looks for the trusted nodes of a PostgreSQL cluster.
import { withoutPeerId } from './advertised-addresses.ts'
import type { DialTarget } from '../../../runtime/contracts/transport.ts'
import type { AddressBook } from './address-book.ts'

const rememberedAddressesMax = 32

/** Without peer ids, because a trusted node gets a new one at each start. */
export function storeDialTargets(
  seeds: readonly DialTarget[],
  book: Pick<AddressBook, 'entries'>,
): DialTarget[] {
  const direct = book.entries
    .flatMap(({ addresses }) => addresses)
    .filter((one) => !one.includes('/p2p-circuit'))
  const all = [...seeds.flatMap(({ addresses }) => addresses), ...direct.slice(0, rememberedAddressesMax)]
  return Array.from(new Set(all.map(withoutPeerId)), (address) => ({ addresses: [address] }))
}
