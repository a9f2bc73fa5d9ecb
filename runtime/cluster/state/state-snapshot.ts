// Deterministic serialization of the cluster state.
import { describeThrown } from '../../thrown.ts'
import { Fault } from '../../fault.ts'
import { invariant } from '../../invariant.ts'
import { leasesMax, settingsMax } from '../commands/coordination-handlers.ts'
import { ClusterState } from './cluster-state.ts'
import { decisionsMax } from './decision.ts'
import * as field from './field-schemas.ts'
import { homesMax } from './home.ts'
import { StateTables } from './state-tables.ts'
import { membersMax } from './member.ts'
import { revokedPeersMax } from '../commands/member-handlers.ts'
import { fromBytes, list, record, toBytes, uint } from '../../bytes/schema.ts'
import { shardCount } from '../placement/shard-of.ts'
import type { Lease, Shard } from './cluster-facts.ts'
import type { Ended } from './decision.ts'
import type { Home } from './home.ts'
import type { Member } from './member.ts'

const format = 3

interface Snapshot {
  readonly view: number
  readonly language: number
  readonly lastNumber: number
  readonly lastEpoch: number
  readonly members: readonly Member[]
  /** In the order in which they were claimed. */
  readonly homes: readonly Home[]
  readonly shards: readonly Shard[]
  readonly leases: readonly Lease[]
  readonly settings: readonly Setting[]
  readonly revoked: readonly string[]
  readonly ended: readonly Ended[]
}

interface Setting {
  readonly key: string
  readonly value: string
}

export function snapshotState({ ledger: tables }: ClusterState): Uint8Array {
  const { members, homes, shards, leases, settings, revoked, ended } = tables
  return toBytes(snapshotSchema, format, {
    view: members.view,
    language: tables.language,
    lastNumber: members.lastNumber,
    lastEpoch: homes.lastEpoch,
    members: [...members.all()],
    homes: [...homes.all()],
    shards: shards.all(),
    leases: [...leases.values()],
    settings: [...settings].map(([key, value]) => ({ key, value })),
    revoked: [...revoked],
    ended,
  })
}

/** @throws {Fault} `snapshot-malformed` */
export function restoreState(bytes: Uint8Array): ClusterState {
  try {
    return new ClusterState(tablesOf(fromBytes(snapshotSchema, format, bytes)))
  } catch (error) {
    const { message } = describeThrown(error)
    const attempted = `Cannot restore the cluster's state from ${bytes.byteLength} bytes`
    throw new Fault('snapshot-malformed', `${attempted}: ${message}`, {
      hint: 'Take a snapshot of another node: this one is broken, hostile, or of another version.',
      cause: error,
    })
  }
}

function tablesOf(snapshot: Snapshot): StateTables {
  const tables = new StateTables()
  tables.language = snapshot.language
  const { members, homes, shards, leases, settings, revoked } = tables
  members.restore(snapshot.members, snapshot.lastNumber, snapshot.view)
  homes.restore(snapshot.homes, snapshot.lastEpoch)
  const isMember = (number: number): boolean => number === 0 || members.get(number) !== undefined
  for (const { top: rootPath, member } of homes.all()) {
    invariant(isMember(member), 'A home refers to an unknown member')
    invariant(
      (homes.above(rootPath)?.member ?? member) === member,
      'Colocated roots are on different members',
    )
  }
  const isTable =
    snapshot.shards.length === shardCount && snapshot.shards.every(({ shard }, at) => shard === at)
  invariant(isTable, 'The shard table is incomplete')
  shards.restore(snapshot.shards)
  for (const lease of snapshot.leases) leases.set(lease.name, lease)
  for (const { key, value } of snapshot.settings) settings.set(key, value)
  for (const peer of snapshot.revoked) revoked.add(peer)
  tables.ended = snapshot.ended
  return tables
}

const member = record<Member>({
  number: uint(),
  peer: field.peer,
  uid: field.uid,
  name: field.nodeName,
  kind: field.kind,
  status: field.status,
  addresses: field.addresses,
  labels: field.labels,
  hosts: field.hosts,
  load: field.load,
  door: field.door,
  mirrors: field.mirrors,
  mirrorsSince: uint(),
  speaks: uint(),
})

const ended = record<Ended>({
  number: uint(),
  name: field.nodeName,
  peer: field.peer,
  uid: field.uid,
  end: field.memberEnd,
  view: uint(),
  decision: field.decision,
  rehomed: uint(),
  waiting: uint(),
  stopped: uint(),
})

const snapshotSchema = record<Snapshot>({
  view: uint(),
  language: uint(),
  lastNumber: uint(),
  lastEpoch: uint(),
  members: list(member, membersMax),
  homes: list(field.home, homesMax),
  shards: list(record<Shard>({ shard: uint(), owner: uint(), epoch: uint(), from: uint() }), shardCount),
  leases: list(record<Lease>({ name: field.path, member: uint(), epoch: uint() }), leasesMax),
  settings: list(record<Setting>({ key: field.nodeName, value: field.setting }), settingsMax),
  revoked: list(field.peer, revokedPeersMax),
  ended: list(ended, decisionsMax),
})
