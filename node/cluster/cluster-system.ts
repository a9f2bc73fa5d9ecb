// Production wiring for a cluster node: libp2p, disk storage and certificate renewal.
import { join } from 'node:path'
import { AddressBook } from './address-book.ts'
import { askByLetter } from './letter.ts'
import { Cluster } from './cluster.ts'
import { Fault } from '../../runtime/fault.ts'
import { FoundNodes } from './found-nodes.ts'
import { OwnAddresses, placeOf } from './own-addresses.ts'
import { openLibp2pTransport } from '../../transports/libp2p/libp2p-transport.ts'
import { Renewal } from '../trust/renewal.ts'
import { SharedTrust } from './shared-trust.ts'
import { RevocationWatch } from './revocation-watch.ts'
import { SystemDisk } from '../system-disk.ts'
import { SystemDurableDisk } from '../system-durable-disk.ts'
import { systemUsage } from '../system-usage.ts'
import { Trust } from '../trust/trust.ts'
import type { Clock } from '../../runtime/clock.ts'
import type { ClusterOptions } from './cluster-options.ts'
import type { ClusterParts } from './cluster-parts.ts'
import type { DialTarget, PeerStream, Transport } from '../../runtime/transport.ts'
import type { Libp2pTransport } from '../../transports/libp2p/libp2p-transport.ts'
import type { Random } from '../../runtime/random.ts'
import type { TrustFolder } from '../trust/trust-folder.ts'

/** Default listen address: any free loopback port. */
const localAddresses: readonly string[] = ['/ip4/127.0.0.1/tcp/0']
/** Timeout for dialling a node that can renew the certificate. */
export const renewMsMax = 10_000

/** The dependencies that come from the node itself. */
export type ClusterSeat = Pick<ClusterParts, 'name' | 'runtime' | 'fleet' | 'definitions' | 'keeper'> & {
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
  seat: ClusterSeat,
): Promise<Cluster> {
  const trust = await Trust.open(keys, seat.clock)
  const own = new OwnAddresses(new SystemDisk(), join(options.folder, 'addresses.json'))
  try {
    return await openWhereItWas(options, seat, { trust, own })
  } catch (fault) {
    await trust.close()
    throw fault
  }
}

interface Kept {
  readonly trust: Trust
  readonly own: OwnAddresses
}

/** Without explicit listen addresses, reuses the previous ones if they are still free. */
async function openWhereItWas(options: ClusterOptions, seat: ClusterSeat, kept: Kept): Promise<Cluster> {
  const before = options.listen === undefined && kept.trust.kind !== 'local' ? await kept.own.read() : []
  const listen = before.filter((address) => address.startsWith('/ip4/127.0.0.1/')).map(placeOf)
  if (listen.length === 0) return await openAt(options, seat, kept)
  try {
    return await openAt({ ...options, listen }, seat, kept)
  } catch (fault) {
    if (!Fault.is(fault) || fault.code !== 'address-unusable') throw fault
    return await openAt(options, seat, kept)
  }
}

async function openAt(options: ClusterOptions, seat: ClusterSeat, kept: Kept): Promise<Cluster> {
  const { clock, random } = seat
  const found = new FoundNodes()
  let hear = (target: DialTarget): void => found.add(target)
  const transport = await openTransport(options, kept.trust, {
    clock,
    random,
    found: (target) => hear(target),
  })
  return await open(options, seat, {
    ...kept,
    transport,
    listening: (tell) => {
      hear = tell
      for (const target of found) tell(target)
    },
  })
}

interface Opened extends Kept {
  readonly transport: Libp2pTransport
  readonly listening: (tell: (target: DialTarget) => void) => void
}

async function open(
  options: ClusterOptions,
  seat: ClusterSeat,
  { trust, own, transport, listening }: Opened,
): Promise<Cluster> {
  const { clock } = seat
  const founds = trust.authority !== undefined
  const cluster = await Cluster.open({
    ...seat,
    cluster: trust.cluster,
    kind: trust.kind,
    labels: options.labels ?? [],
    mirrors: options.mirrors,
    transport,
    storage: { disk: new SystemDurableDisk(), folder: join(options.folder, 'council') },
    book: new AddressBook(new SystemDisk(), join(options.folder, 'peers.json'), (fault) =>
      seat.runtime.host.events.emit('file-unkept', { path: seat.name }, fault),
    ),
    seeds: (options.seeds ?? []).map((address) => ({ addresses: [address] })),
    founds,
    usage: systemUsage,
    guest: (stream, letter) => answerGuest(trust, stream, letter),
    refused: () => [transport.refusals, trust.desk?.refused ?? new Map()],
    listening,
  })
  const ended = lookAfter(trust, cluster, { transport, clock })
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
function lookAfter(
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
    if (certificate !== last) company.recertified()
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
    takesGuests: trust.desk !== undefined,
    ...(isDiscovered === true ? { found: (peer, addresses) => found({ peer, addresses }) } : {}),
  })
}

/** Issues a certificate to a peer with a token or an expiring certificate. */
async function answerGuest(
  { desk }: Trust,
  stream: PeerStream,
  letter: Uint8Array,
): Promise<Uint8Array | undefined> {
  if (desk === undefined) return undefined
  const { binding = new Uint8Array(0) } = stream as PeerStream & { readonly binding?: Uint8Array }
  const peer = stream.peer === '' ? {} : { peer: stream.peer }
  return await desk.answer(letter, { source: sourceOf(stream.address), binding, ...peer })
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
  if (trust.desk !== undefined) {
    await trust.renewAlone()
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
      await trust.renew((question) => askByLetter(stream, question, clock), new Uint8Array(0))
      return
    } catch (fault) {
      last = fault
    } finally {
      late.cancel()
    }
  }
  throw last
}
