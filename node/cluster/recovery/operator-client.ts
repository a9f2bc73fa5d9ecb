// Lets a command line tool send control requests, with a temporary identity issued by the authority's key.
import { ControlClient } from './control-protocol.ts'
import { IdentityKey } from '../../../transports/libp2p/identity/identity-key.ts'
import { issueOwnLeaf } from '../trust/leaf.ts'
import { NodeCredentials } from '../trust/node-credentials.ts'
import { noAuthority, readAuthority } from '../trust/trust.ts'
import { readRevocations } from '../trust/revocations.ts'
import { SystemRandom } from '../../platform/system/system-random.ts'
import type { Clock } from '../../../runtime/contracts/clock.ts'
import type { TrustFolder } from '../trust/trust-folder.ts'

/** @throws {Fault} `authority-missing`, and what `run` throws */
export async function withOperatorClient<T>(
  folder: TrustFolder,
  clock: Clock,
  run: (control: ControlClient) => Promise<T>,
): Promise<T> {
  const authority = await readAuthority(folder)
  if (authority === undefined) throw noAuthority(folder.path)
  const identity = IdentityKey.make()
  const credentials = new NodeCredentials({
    clock,
    cluster: folder.cluster,
    identity,
    leaf: issueOwnLeaf(authority, identity, clock.wall()),
    roots: authority.roots,
    revocations: await readRevocations(folder),
  })
  const { openLibp2pTransport } = await import('../../../transports/libp2p/libp2p-transport.ts')
  const transport = await openLibp2pTransport({ credentials, clock, random: new SystemRandom(), listen: [] })
  try {
    return await run(new ControlClient(transport, clock))
  } finally {
    await transport.close()
  }
}
