// Production wiring for a cluster node: libp2p, disk storage and certificate renewal.
import { join } from 'node:path'
import { AddressBook } from './cluster/discovery/address-book.ts'
import { Cluster } from './cluster/cluster.ts'
import { Fault } from '../runtime/faults/fault.ts'
import { DiscoveredNodes } from './cluster/discovery/discovered-nodes.ts'
import { AdvertisedAddresses, withoutPeerId } from './cluster/discovery/advertised-addresses.ts'
import { openLibp2pTransport } from '../transports/libp2p/libp2p-transport.ts'
import { ControlClient, isControlRequest } from './cluster/recovery/control-protocol.ts'
import { ControlServer } from './control-server.ts'
import { endFounding } from './cluster/trust/founding.ts'
import { exists } from './platform/file-exists.ts'
import { backupMarkerName, journalBackupMarkerName, restoredMarkerName } from './stores/backup/manifest.ts'
import { readRestoredNodes } from './stores/backup/restored-marker.ts'
import { isTrusted } from '../runtime/cluster/state/member.ts'
import { folderJoinTokens } from './cluster/trust/join/join-tokens.ts'
import { handleJoinRequest } from './cluster/trust/join/join-endpoint.ts'
import { isStoreMember } from './cluster/trust/store-membership.ts'
import { planStartup } from './cluster/recovery/startup-check.ts'
import { reportWhileJoining } from './cluster/recovery/quorum-wait.ts'
import { TrustMaintenance } from './cluster/trust/renewal/trust-maintenance.ts'
import { SystemDisk } from './platform/system/system-disk.ts'
import { SystemDurableDisk } from './platform/system/system-durable-disk.ts'
import { machineName } from './platform/system/machine-name.ts'
import { systemUsage } from './platform/system/system-usage.ts'
import { Trust } from './cluster/trust/trust.ts'
import type { Clock } from '../runtime/contracts/clock.ts'
import type { ClusterOptions } from './cluster/cluster-options.ts'
import type { ClusterDeps } from './cluster/cluster-deps.ts'
import type { DialTarget, Transport } from '../runtime/contracts/transport.ts'
import type { EventKind } from '../runtime/cell/diagnostics/event-log.ts'
import type { Libp2pTransport } from '../transports/libp2p/libp2p-transport.ts'
import type { Random } from '../runtime/contracts/random.ts'
import type { TrustFolder } from './cluster/trust/trust-folder.ts'
import type { ClusterNodeDeps } from './cluster/node-deps.ts'

/** Default listen address: any free loopback port. */
const localAddresses: readonly string[] = ['/ip4/127.0.0.1/tcp/0']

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
  const own = new AdvertisedAddresses(new SystemDisk(), join(options.folder, 'addresses.json'), {
    clock: nodeDeps.clock,
    failed: (fault) => nodeDeps.runtime.host.events.emit('file-unkept', { path: nodeDeps.name }, fault),
  })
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
  const listen = before
    .filter((address) => /^\/ip4\/127\.0\.0\.1\/(?!.*\/ws\/)/.test(address))
    .map(withoutPeerId)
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
  let listener: ((target: DialTarget) => void) | undefined
  const transport = await openTransport(options, stored.trust, {
    clock,
    random,
    found: (target) => {
      found.add(target)
      listener?.(target)
    },
  })
  return await open(options, nodeDeps, {
    ...stored,
    transport,
    discovered: found,
    listening: (tell) => {
      listener = tell
      for (const target of found) tell(target)
    },
  })
}

interface Opened extends StoredState {
  readonly transport: Libp2pTransport
  readonly discovered: DiscoveredNodes
  readonly listening: (tell: (target: DialTarget) => void) => void
}

async function open(options: ClusterOptions, nodeDeps: ClusterNodeDeps, opened: Opened): Promise<Cluster> {
  const { trust, own, transport, listening } = opened
  const { clock, name, runtime, journalUpkeep } = nodeDeps
  const { folder, sharesAuthority = true } = options
  await using resources = new AsyncDisposableStack()
  resources.defer(() => transport.close())
  const emit = (kind: EventKind, detail: unknown): void =>
    runtime.host.events.emit(kind, { path: name }, detail)
  const writeFailed = (fault: unknown): void => emit('file-unkept', fault)
  const warn = (message: string): void => emit('log', { level: 'warn', message })
  const storage = { disk: new SystemDurableDisk(), folder: join(folder, 'council'), marksEnd: true }
  const seeds = (options.seeds ?? []).map((address) => ({ addresses: [address] }))
  const book = new AddressBook(new SystemDisk(), join(folder, 'peers.json'), writeFailed, clock)
  resources.defer(() => book.close())
  await book.open()

  // Once the node has joined, certificate renewals can take a route around a broken link.
  let dialer: Pick<Transport, 'dial'> = transport
  const control = new ControlClient({ dial: (...args) => dialer.dial(...args) }, clock)
  const common = { ...opened, name, clock, control, book, seeds, sharesAuthority, emit, warn }
  const restoredMarker = join(folder, restoredMarkerName)
  const isRestored = await exists(storage.disk, restoredMarker)
  const findMarker = async (file: string): Promise<string | undefined> => {
    const path = journalUpkeep?.folder && join(journalUpkeep.folder, file)
    return path !== undefined && (await exists(storage.disk, path)) ? path : undefined
  }
  const backupMarker = await findMarker(backupMarkerName)
  const journalBackupMarker = await findMarker(journalBackupMarkerName)
  const usesStore = await isStoreMember(trust.folder.path, storage.disk)
  const journalPosition = isRestored || usesStore ? undefined : runtime.host.durability?.journal.tip
  const { leadsAlone, voters, position } = await planStartup({
    ...common,
    storage,
    journalPosition,
    knownPeers: book.entries,
  })
  const maintenance = new TrustMaintenance({ ...common, voters, usesStore })
  resources.defer(() => maintenance.stop())
  const server = new ControlServer({
    ...common,
    folders: { journal: journalUpkeep?.folder, cluster: folder },
    log: journalUpkeep?.log,
    stored: position,
  })
  resources.defer(() => server.close())

  const clusterDeps: ClusterDeps = {
    ...nodeDeps,
    cluster: trust.cluster,
    kind: trust.kind,
    labels: options.labels ?? [],
    mirrors: options.mirrors,
    leaseMs: options.leaseMs,
    mesh: options.mesh,
    packetFilter: options.packetFilter,
    transport,
    storage,
    book,
    seeds,
    founds: leadsAlone,
    isRestored,
    restoredNodes: isRestored ? await readRestoredNodes(restoredMarker) : undefined,
    isFromBackup: (backupMarker ?? journalBackupMarker) !== undefined,
    usage: systemUsage,
    machine: isTrusted(trust) ? machineName() : undefined,
    guest: (stream, request) =>
      isControlRequest(request)
        ? server.handle(stream, request)
        : handleJoinRequest(trust.joinServer, stream, request),
    refused: () => [transport.refusals, trust.joinServer?.refused ?? new Map()],
    listening,
  }
  const joining = usesStore ? nodeDeps.openUntrusted(clusterDeps) : Cluster.open(clusterDeps)
  const cluster = await reportWhileJoining(joining, { ...common, voters, usesStore })
  dialer = cluster.peerNetwork.mesh
  cluster.joinTokens = folderJoinTokens(
    trust.folder,
    clock,
    () => cluster.facts.member(cluster.member)?.addresses ?? [],
  )
  maintenance.joined(cluster)
  server.joined(cluster)
  own.follow(cluster, transport.peer)
  await endFounding(trust.folder, storage.disk).catch(writeFailed)
  if (isRestored) await storage.disk.remove(restoredMarker).catch(writeFailed)
  for (const marker of [backupMarker, journalBackupMarker])
    if (marker !== undefined) await storage.disk.remove(marker).catch(writeFailed)
  await own.settled()
  const running = resources.move()
  cluster.onClosed(async () => {
    await running.disposeAsync()
    await own.close()
    await trust.close()
  })
  return cluster
}

async function openTransport(
  {
    listen,
    announce,
    tunnels,
    relays,
    labels,
    mesh,
    isDiscovered,
    isApart,
    sharesAuthority = true,
  }: ClusterOptions,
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
    tunnels,
    relays,
    isApart,
    isRelay: trust.kind === 'proxy' || (isTrusted(trust) && labels?.includes('proxy') === true),
    relayBytesPerSecond: mesh?.relayBytesPerSecond,
    takesGuests: trust.joinServer !== undefined || (sharesAuthority && isTrusted(trust)),
    ...(isDiscovered === true ? { found: (peer, addresses) => found({ peer, addresses }) } : {}),
  })
}
