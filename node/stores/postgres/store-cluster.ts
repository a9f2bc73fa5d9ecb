// Joins the cluster of a PostgreSQL store. The node's identity exists only in memory, so it needs no disk.
import { IdentityKey } from '../../../transports/libp2p/identity/identity-key.ts'
import { openLibp2pTransport } from '../../../transports/libp2p/libp2p-transport.ts'
import { shardCount } from '../../../runtime/cluster/placement/shard-of.ts'
import { Cluster } from '../../cluster/cluster.ts'
import { sharedJournalTransfer } from '../../cluster/moves/journal-transfer.ts'
import { machineName } from '../../platform/system/machine-name.ts'
import { systemUsage } from '../../platform/system/system-usage.ts'
import { handleJoinRequest } from '../../cluster/trust/join/join-endpoint.ts'
import { JoinServer } from '../../cluster/trust/join/join-server.ts'
import { ofAgreedName } from '../../cluster/trust/revocations.ts'
import { issueOwnLeaf } from '../../cluster/trust/leaf.ts'
import { NodeCredentials } from '../../cluster/trust/node-credentials.ts'
import { PostgresCouncil } from './council/postgres-council.ts'
import { SqlBackend } from './council/sql-backend.ts'
import { storeJoinTokens, storeTokens, trustedAddresses } from './untrusted/admission.ts'
import { CouncilProxy } from './untrusted/council-proxy.ts'
import { JournalProxy } from './untrusted/journal-proxy.ts'
import { peerListenAddresses } from './peer-address.ts'
import { compactCouncil, deleteObsoleteRecords } from './housekeeping.ts'
import { attachSequences } from './online-ddl.ts'
import { hostCodec } from '../../journal/host-codec.ts'
import type { ClusterDeps } from '../../cluster/cluster-deps.ts'
import type { ClusterKeys } from './cluster-keys.ts'
import type { Leaf } from '../../cluster/trust/leaf.ts'
import type { Database } from './database.ts'
import type { PostgresJournal } from './journal/postgres-journal.ts'
import type { StoreOptions } from '../../store-options.ts'
import type { ClusterNodeDeps } from '../../cluster/node-deps.ts'

const maintenanceEveryMs = 15_000

export interface StoreParts {
  readonly options: StoreOptions
  readonly database: Database
  readonly journal: PostgresJournal
  readonly keys: ClusterKeys
}

/** Resolves once the node is a member and up. @throws {Fault} `address-unusable`, and those of `Cluster.open` */
export async function openStoreCluster(parts: StoreParts, deps: ClusterNodeDeps): Promise<Cluster> {
  const { options, database, journal, keys } = parts
  const { authority } = keys
  const { name, clock, random, runtime } = deps
  database.warn = (message) => runtime.host.events.log('warn', { path: name }, message)
  const identity = IdentityKey.make()
  const issue = (): Leaf => issueOwnLeaf(authority, identity, clock.wall(), 'trusted')
  const credentials = new NodeCredentials({
    clock,
    cluster: authority.cluster,
    roots: authority.roots,
    identity,
    leaf: issue(),
  })
  await using starting = new AsyncDisposableStack()
  const transport = await openLibp2pTransport({
    credentials,
    clock,
    random: random.fork('transport'),
    listen: peerListenAddresses(options, runtime.host),
    announce: options.announce,
    tunnels: options.tunnels,
    isRelay: options.labels?.includes('proxy'),
    takesGuests: true,
  })
  starting.defer(() => transport.close())
  const admission = { database, keys, clock }
  let joinServer: JoinServer | undefined = undefined
  const cluster = await Cluster.open({
    ...deps,
    cluster: authority.cluster,
    kind: 'trusted',
    labels: options.labels ?? [],
    mesh: options.mesh,
    packetFilter: options.packetFilter,
    transport,
    openCouncil: councilOpener(database, identity.peer, deps),
    guest: (stream, request) => handleJoinRequest(joinServer, stream, request),
    // The council state has the addresses of all members.
    book: { entries: [], open: async () => {}, save: () => {} },
    seeds: [],
    founds: true,
    usage: systemUsage,
    machine: machineName(),
    refused: () => [transport.refusals, joinServer?.refused ?? new Map()],
  })
  // Requests are accepted only once the revocations are known.
  followRevocations(cluster, credentials)
  joinServer = new JoinServer({
    clock,
    tokens: storeTokens(admission),
    authority: () => authority,
    admits: (peer, serial) => credentials.admits(peer, serial),
    isStore: true,
  })
  cluster.joinTokens = storeJoinTokens(admission, () => trustedAddresses(cluster.facts))
  const running = starting.move()
  cluster.onClosed(() => running.disposeAsync())
  attachJournal(cluster, journal)
  const codec = hostCodec(() => runtime.host)
  new JournalProxy({ database, cluster, codec }).start()
  const maintain = maintenanceOf(cluster, database)
  const timer = setInterval(() => {
    maintain()
    if (credentials.leaf.endsMs - clock.wall() > authority.lifeMs / 2) return
    credentials.install(issue())
    cluster.peerNetwork.certificateRenewed()
  }, maintenanceEveryMs)
  running.defer(() => clearInterval(timer))
  return cluster
}

function councilOpener(
  database: Database,
  peer: string,
  { name, clock, definitions }: ClusterNodeDeps,
): NonNullable<ClusterDeps['openCouncil']> {
  return async (machine, peers) => {
    const proxy = new CouncilProxy({
      database,
      peers,
      facts: () => machine.facts,
      catchUp: () => council.read(),
      goesAnywhere: (definition) => definitions.allowsUntrustedNodes(definition),
    })
    const council: PostgresCouncil = await PostgresCouncil.start(name, {
      backend: new SqlBackend(database),
      clock,
      machine,
      peer,
      receive: (from, bytes) => proxy.receive(from, bytes),
    })
    return council
  }
}

/** Makes the transport reject revoked peers and close their connections. */
function followRevocations(cluster: Cluster, credentials: NodeCredentials): void {
  const apply = (): void =>
    credentials.revoke(
      Array.from(cluster.facts.revoked(), (name) => ({ ...ofAgreedName(name), atMs: 0, reason: '' })),
    )
  cluster.councilClient.directory.watch((change) => {
    if (change.type === 'peer-revoked' || change.type === 'peer-pardoned') queueMicrotask(apply)
  }, apply)
  apply()
}

function attachJournal(cluster: Cluster, journal: PostgresJournal): void {
  journal.scope = {
    member: () => cluster.member,
    // The database knows only a shard's position within its group. Waking an entity of another node does nothing.
    shards: () =>
      cluster.facts
        .shards()
        .flatMap(({ shard, owner }) => (owner === cluster.member ? [shard % shardCount] : [])),
  }
  cluster.councilClient.directory.watch(
    (change) => {
      if (change.type === 'shard-changed' && change.to === cluster.member) journal.shardsChanged()
    },
    () => journal.shardsChanged(),
  )
  cluster.moves.journalTransfer = sharedJournalTransfer
}

/** Returns the periodic task that cleans the database on the leader. */
function maintenanceOf(cluster: Cluster, database: Database): () => void {
  const { councilClient } = cluster
  let cleaning: Promise<unknown> | undefined
  return () => {
    if (!cluster.mayAct || councilClient.council.role !== 'leader') return
    // `Database` logs failures, and the next run retries.
    cleaning ??= Promise.allSettled([
      compactCouncil(database, councilClient.directory),
      deleteObsoleteRecords(database),
      attachSequences(database),
    ]).finally(() => (cleaning = undefined))
  }
}
