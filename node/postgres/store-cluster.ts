// Joins the cluster of a PostgreSQL store. The node's identity exists only in memory, so it needs no disk.
import { IdentityKey } from '../../transports/libp2p/identity/identity-key.ts'
import { openLibp2pTransport } from '../../transports/libp2p/libp2p-transport.ts'
import { Cluster } from '../cluster/cluster.ts'
import { systemUsage } from '../platform/system-usage.ts'
import { issueOwnLeaf } from '../trust/leaf.ts'
import { NodeCredentials } from '../trust/node-credentials.ts'
import { PostgresCouncil } from './council/postgres-council.ts'
import { compactCouncil, deleteObsoleteRecords } from './housekeeping.ts'
import type { ClusterNodeDeps } from '../cluster/cluster-system.ts'
import type { Authority } from '../trust/authority.ts'
import type { Leaf } from '../trust/leaf.ts'
import type { Database } from './database.ts'
import type { PostgresJournal } from './journal/postgres-journal.ts'
import type { StoreOptions } from './store-options.ts'

const maintenanceEveryMs = 15_000

export interface StoreParts {
  readonly options: StoreOptions
  readonly database: Database
  readonly journal: PostgresJournal
  readonly authority: Authority
}

/** Resolves once the node is a member and up. @throws {Fault} `address-unusable`, and those of `Cluster.open` */
export async function openStoreCluster(parts: StoreParts, deps: ClusterNodeDeps): Promise<Cluster> {
  const { options, database, journal, authority } = parts
  const { name, clock, random, runtime } = deps
  database.warn = (message) => runtime.host.events.emit('log', { path: name }, { level: 'warn', message })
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
    listen: options.listen ?? ['/ip4/127.0.0.1/tcp/0'],
    announce: options.announce,
  })
  starting.defer(() => transport.close())
  const cluster = await Cluster.open({
    ...deps,
    cluster: authority.cluster,
    kind: 'trusted',
    labels: options.labels ?? [],
    transport,
    openCouncil: (machine) => PostgresCouncil.start(name, { database, clock, machine, peer: identity.peer }),
    // The council state has the addresses of all members.
    book: { entries: [], open: async () => {}, save: () => {} },
    seeds: [],
    founds: true,
    usage: systemUsage,
    refused: () => [transport.refusals],
  })
  const running = starting.move()
  cluster.onClosed(() => running.disposeAsync())
  attachJournal(cluster, journal)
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

function attachJournal(cluster: Cluster, journal: PostgresJournal): void {
  journal.scope = {
    member: () => cluster.member,
    shards: () =>
      cluster.facts.shards().flatMap(({ shard, owner }) => (owner === cluster.member ? [shard] : [])),
  }
  cluster.councilClient.directory.watch(
    (change) => {
      if (change.type === 'shard-changed' && change.to === cluster.member) journal.shardsChanged()
    },
    () => journal.shardsChanged(),
  )
  // Every node reads the same records, so a move copies none.
  cluster.moves.journalTransfer = { bring: async () => {}, traces: async () => [], bequeath: async () => {} }
}

/** Returns the periodic task that reports unreachable members and, on the leader, cleans the database. */
function maintenanceOf(cluster: Cluster, database: Database): () => void {
  const { councilClient } = cluster
  let suspects: readonly number[] = []
  let cleaning: Promise<unknown> | undefined
  return () => {
    const previous = suspects
    suspects = cluster.monitorDriver?.failureMonitor.opinions.map(({ member }) => member) ?? []
    if (!cluster.mayAct) return
    for (const { number, name, addresses } of cluster.facts.members())
      if (suspects.includes(number) && previous.includes(number))
        cluster.warn(
          `"${name}" holds a lease but does not respond at ${addresses.join(', ')}: check its --listen and --announce`,
        )
    if (councilClient.council.role !== 'leader') return
    // `Database` logs failures, and the next run retries.
    cleaning ??= Promise.allSettled([
      compactCouncil(database, councilClient.directory),
      deleteObsoleteRecords(database),
    ]).finally(() => (cleaning = undefined))
  }
}
