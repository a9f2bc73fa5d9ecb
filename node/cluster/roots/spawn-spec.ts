// Serializes a root's spawn request, which the council stores with its home for failover.
import { Decoder } from '../../../transports/codec/decoder.ts'
import { Encoder } from '../../../transports/codec/encoder.ts'
import { Fault } from '../../../runtime/faults/fault.ts'
import { isTrusted } from '../../../runtime/cluster/state/member.ts'
import { isClaimedByUntrusted, specBytesMax } from '../../../runtime/cluster/state/home.ts'
import { keptPlace } from '../../hosting/directory/spawn-request.ts'
import type { Home } from '../../../runtime/cluster/state/home.ts'
import type { Member } from '../../../runtime/cluster/state/member.ts'
import type { KeptPlace, RootSpawnRequest } from '../../hosting/directory/spawn-request.ts'

/** @throws {Fault} `payload-unencodable` `payload-too-large` */
export function encodeSpawnSpec(request: Omit<RootSpawnRequest, 'epoch'>): Uint8Array {
  const { path, definition, version, args, options, owner, place } = request
  const encoder = new Encoder({ isWhole: true })
  const spec = [definition, version, args, options, owner ?? null, ...(place === undefined ? [] : [place])]
  const admitted = encoder.admit(spec, `spawn "${path}"`)
  const { bytes } = encoder.encode([admitted], 1)
  if (bytes.byteLength <= specBytesMax) return bytes.slice()
  throw new Fault(
    'payload-too-large',
    `Cannot spawn "${path}": its arguments take ${bytes.byteLength} bytes, and the limit is ${specBytesMax}`,
    { hint: 'Pass smaller arguments and send the rest as messages.' },
  )
}

type Spec = [
  definition: string,
  version: number,
  args: unknown[],
  options: RootSpawnRequest['options'],
  owner: string | null,
  place?: unknown,
]

/**
 * @param home its spec must match the definition for which the claim was authorized
 * @param refAt resolves refs in the arguments
 * @throws {Fault} `frame-malformed`
 */
export function decodeSpawnSpec(
  home: { readonly top: string; readonly definition: string; readonly spec: Uint8Array },
  epoch: number,
  refAt: (path: string) => unknown,
): RootSpawnRequest {
  const [spec] = new Decoder({ refAt }).decode(home.spec, [])
  const [definition, version, args, options, owner, stored] = spec as Spec
  if (`${definition}@${version}` !== home.definition) throw mismatched(home, `${definition}@${version}`)
  const place = keptPlace(stored)
  const rest = { path: home.top, definition, version, args, options, epoch, ...(place && { place }) }
  return owner === null ? rest : { ...rest, owner }
}

/**
 * The place of a root that comes to the node `host`. It is the one in the root's claim, and never what the root's last
 * node says. A trusted node ignores the place in the claim of an untrusted node, which could use up its threads.
 */
export function storedPlace(home: Home, host: Pick<Member, 'kind'> | undefined): KeptPlace | undefined {
  if (host === undefined || (isTrusted(host) && isClaimedByUntrusted(home))) return undefined
  try {
    return decodeSpawnSpec(home, 0, (path) => ({ path })).place
  } catch {
    // A move brings the root's state and arguments, so it does not need a readable spec.
    return undefined
  }
}

function mismatched(
  { top: rootPath, definition }: { readonly top: string; readonly definition: string },
  kept: string,
): Fault {
  return new Fault(
    'frame-malformed',
    `Cannot start "${rootPath}": it was claimed for ${definition}, but the stored spec is for ${kept}`,
    {
      hint: 'Find the claiming node with "homes": it sent an invalid claim.',
    },
  )
}
