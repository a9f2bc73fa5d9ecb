// Production wiring for a cluster node: libp2p, disk storage and certificate renewal.
import { join } from 'node:path'
import { AddressBook } from './discovery/address-book.ts'
import { sendJoinRequest } from './security/join-framing.ts'
import { Cluster } from './cluster.ts'
import { Fault } from '../../runtime/fault.ts'
import { DiscoveredNodes } from './discovery/discovered-nodes.ts'
import { AdvertisedAddresses, withoutPeerId } from './discovery/advertised-addresses.ts'
import { openLibp2pTransport } from '../../transports/libp2p/libp2p-transport.ts'
import { Renewal } from '../trust/renewal.ts'
import { SharedTrust } from './security/shared-trust.ts'
import { RevocationWatch } from './security/revocation-watch.ts'
import { SystemDisk } from '../platform/system-disk.ts'
import { SystemDurableDisk } from '../platform/system-durable-disk.ts'
import { systemUsage } from '../platform/system-usage.ts'
import { Trust } from '../trust/trust.ts'
import type { Clock } from '../../runtime/contracts/clock.ts'
import type { ClusterOptions } from './cluster-options.ts'
import type { ClusterDeps } from './cluster-deps.ts'
import type { DialTarget, PeerStream, Transport } from '../../runtime/contracts/transport.ts'
import type { Libp2pTransport } from '../../transports/libp2p/libp2p-transport.ts'
import type { Random } from '../../runtime/contracts/random.ts'
import type { TrustFolder } from '../trust/trust-folder.ts'

/** Default listen address: any free loopback port. */
const localAddresses: readonly string[] = ['/ip4/127.0.0.1/tcp/0']
/** Timeout for dialling a node that can renew the certificate. */
export const renewMsMax = 10_000

/** The dependencies that come from the node itself. */
export type ClusterNodeDeps = Pick<ClusterDeps, 'name' | 'runtime' | 'fleet' | 'definitions' | 'keeper'> & {
  readonly clock: Clock
  readonly random: Random
}

/**
 * Opens the transport and the council replica. Resolves once the node is a member and up.
 * @param keys the node's
 * @throws {Fault} `trust-missing` `key-exposed` `folder-locked` `address-unusable`, and those of `Cluster.open`
 */
export async function openSystemCluster(
  options: ClusterOptions,
  keys: TrustFolder,
  nodeDeps: ClusterNodeDeps,
): Promise<Cluster> {
  const trust = await Trust.open(keys, nodeDeps.clock)
  const own = new AdvertisedAddresses(new SystemDisk(), join(options.folder, 'addresses.json'))
  try {
    return await openAtPreviousAddress(options, nodeDeps, { trust, own })
  } catch (fault) {
    await trust.close()
    throw fault
  }
}

interface StoredState {
  readonly trust: Trust
  readonly own: AdvertisedAddresses
}

/** Without explicit listen addresses, reuses the previous ones if they are still free. */
async function openAtPreviousAddress(
  options: ClusterOptions,
  nodeDeps: ClusterNodeDeps,
  stored: StoredState,
): Promise<Cluster> {
  const before = options.listen === undefined && stored.trust.kind !== 'local' ? await stored.own.read() : []
  const listen = before.filter((address) => address.startsWith('/ip4/127.0.0.1/')).map(withoutPeerId)
  if (listen.length === 0) return await openAt(options, nodeDeps, stored)
  try {
    return await openAt({ ...options, listen }, nodeDeps, stored)
  } catch (fault) {
    if (!Fault.is(fault) || fault.code !== 'address-unusable') throw fault
    return await openAt(options, nodeDeps, stored)
  }
}

async function openAt(
  options: ClusterOptions,
  nodeDeps: ClusterNodeDeps,
  stored: StoredState,
): Promise<Cluster> {
  const { clock, random } = nodeDeps
  const found = new DiscoveredNodes()
  let listener = (target: DialTarget): void => found.add(target)
  const transport = await openTransport(options, stored.trust, {
    clock,
    random,
    found: (target) => listener(target),
  })
  return await open(options, nodeDeps, {
    ...stored,
    transport,
    listening: (tell) => {
      listener = tell
      for (const target of found) tell(target)
    },
  })
}

interface Opened extends StoredState {
  readonly transport: Libp2pTransport
  readonly listening: (tell: (target: DialTarget) => void) => void
}

async function open(
  options: ClusterOptions,
  nodeDeps: ClusterNodeDeps,
  { trust, own, transport, listening }: Opened,
): Promise<Cluster> {
  const { clock } = nodeDeps
  const founds = trust.authority !== undefined
  const cluster = await Cluster.open({
    ...nodeDeps,
    cluster: trust.cluster,
    kind: trust.kind,
    labels: options.labels ?? [],
    mirrors: options.mirrors,
    transport,
    storage: { disk: new SystemDurableDisk(), folder: join(options.folder, 'council') },
    book: new AddressBook(new SystemDisk(), join(options.folder, 'peers.json'), (fault) =>
      nodeDeps.runtime.host.events.emit('file-unkept', { path: nodeDeps.name }, fault),
    ),
    seeds: (options.seeds ?? []).map((address) => ({ addresses: [address] })),
    founds,
    usage: systemUsage,
    guest: (stream, request) => handleJoinRequest(trust, stream, request),
    refused: () => [transport.refusals, trust.joinServer?.refused ?? new Map()],
    listening,
  })
  const ended = maintainTrust(trust, cluster, { transport, clock })
  own.follow(cluster, transport.peer)
  await own.settled()
  cluster.onClosed(async () => {
    await ended()
    await own.settled()
    await trust.close()
  })
  return cluster
}

/** Starts certificate renewal and syncs trust roots and revocations with the cluster. @returns a stop function */
function maintainTrust(
  trust: Trust,
  cluster: Cluster,
  { transport, clock }: { readonly transport: Transport; readonly clock: Clock },
): () => Promise<void> {
  // A failed write leaves the previous trust state in place; the next start retries.
  const failed = (fault: unknown): void => cluster.note('file-unkept', undefined, fault)
  const renewal = new Renewal({
    clock,
    leaf: () => trust.credentials.leaf,
    renew: () => renew(trust, cluster, { transport, clock }),
    failed: (fault, leftMs) => cluster.note('certificate-ending', undefined, { fault, leftMs }),
  })
  const { directory, proposals } = cluster.agreement
  const shared = new SharedTrust({
    trust,
    facts: () => cluster.facts,
    nowMs: () => clock.wall(),
    propose: (command) => proposals.propose(command),
    failed,
  })
  const begin = (): void => void shared.begin().catch(failed)
  const unfollow = directory.watch((change) => shared.changed(change), begin)
  begin()
  const watch = new RevocationWatch({ clock, trust, cluster, failed })
  const unwatch = watchCertificate(trust, cluster)
  return async () => {
    unfollow()
    unwatch()
    renewal.stop()
    await watch.stop()
  }
}

/** Reconnects when the certificate changes, ignoring changes to the trust lists. */
function watchCertificate({ credentials }: Trust, { company }: Cluster): () => void {
  let last = credentials.current.certificate
  return credentials.watch(() => {
    const { certificate } = credentials.current
    if (certificate !== last) company.certificateRenewed()
    last = certificate
  })
}

async function openTransport(
  { listen, announce, relays, isDiscovered }: ClusterOptions,
  trust: Trust,
  {
    clock,
    random,
    found,
  }: {
    readonly clock: Clock
    readonly random: Random
    readonly found: (target: DialTarget) => void
  },
): Promise<Libp2pTransport> {
  return await openLibp2pTransport({
    credentials: trust.credentials,
    clock,
    random: random.fork('transport'),
    listen: listen ?? (trust.kind === 'local' ? [] : localAddresses),
    announce,
    relays,
    isRelay: trust.kind === 'proxy',
    takesGuests: trust.joinServer !== undefined,
    ...(isDiscovered === true ? { found: (peer, addresses) => found({ peer, addresses }) } : {}),
  })
}

/** Issues a certificate to a peer with a token or an expiring certificate. */
async function handleJoinRequest(
  { joinServer: desk }: Trust,
  stream: PeerStream,
  request: Uint8Array,
): Promise<Uint8Array | undefined> {
  if (desk === undefined) return undefined
  const { binding = new Uint8Array(0) } = stream as PeerStream & { readonly binding?: Uint8Array }
  const peer = stream.peer === '' ? {} : { peer: stream.peer }
  return await desk.answer(request, { source: sourceOf(stream.address), binding, ...peer })
}

/** Strips the port so that each host counts as one source. */
function sourceOf(address: string): string {
  return address.replace(/\/(?:tcp|udp)\/\d+.*$/, '')
}

/** Renews the certificate locally if this node has the authority key, otherwise from the node that does. */
async function renew(
  trust: Trust,
  cluster: Cluster,
  { transport, clock }: { readonly transport: Transport; readonly clock: Clock },
): Promise<void> {
  if (trust.joinServer !== undefined) {
    await trust.renewLocally()
    return
  }
  const signers = [...cluster.facts.members()].filter(({ kind }) => kind === 'initial')
  let last: unknown = new Fault(
    'authority-missing',
    'Cannot renew the certificate: no node of the kind initial is up',
    {
      hint: 'Start the node that has founded the cluster.',
    },
  )
  for (const { peer, addresses } of signers) {
    const controller = new AbortController()
    const late = clock.alarm(clock.now() + renewMsMax, () => controller.abort())
    try {
      const stream = await transport.dial({ peer, addresses }, 'foyer', controller.signal)
      await trust.renew((question) => sendJoinRequest(stream, question, clock), new Uint8Array(0))
      return
    } catch (fault) {
      last = fault
    } finally {
      late.cancel()
    }
  }
  throw last
}
