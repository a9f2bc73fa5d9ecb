// Deterministic serialization of the cluster state.
import { describeThrown } from '../../faults/thrown.ts'
import { Fault } from '../../faults/fault.ts'
import { invariant } from '../../base/invariant.ts'
import { councilLevels } from './council-levels.ts'
import { leasesMax, settingsMax } from '../commands/coordination-handlers.ts'
import { ClusterState } from './cluster-state.ts'
import { decisionsMax } from './decision.ts'
import * as field from './field-schemas.ts'
import { homesMax } from './home.ts'
import { StateTables } from './state-tables.ts'
import { membersMax } from './member.ts'
import { revokedPeersMax } from '../commands/member-handlers.ts'
import {
  constant,
  enumOf,
  flag,
  fromBytes,
  list,
  optional,
  record,
  toBytes,
  uint,
} from '../../base/bytes/schema.ts'
import { shardCount, shardGroupsMax } from '../placement/shard-of.ts'
import { shardGroupsVersion } from '../placement/shard-hosts.ts'
import { ByteReader } from '../../base/bytes/byte-reader.ts'
import { replicaSetsVersion } from './replicas/replica-set.ts'
import { stoppedRootsMax } from './replicas/replica-table.ts'
import { baselinesMax } from './replicas/baseline-table.ts'
import { keptDrainsMax } from './kept-drain.ts'
import type { KeptDrain } from './kept-drain.ts'
import type { HeldNode, HeldPlacement } from './replicas/held-placement.ts'
import type { Baseline, LogPosition } from './replicas/baseline-table.ts'
import type { Fields } from '../../base/bytes/schema.ts'
import type { NodeJournal, ReplicaSet, SplitCopy } from './replicas/replica-set.ts'
import type { Lease, Shard } from './cluster-facts.ts'
import type { Ended } from './decision.ts'
import type { Home } from './home.ts'
import type { Member } from './member.ts'

/** Each cluster version writes the newest format that all of its members can read. */
const formats = {
  withoutReplicas: 3,
  withoutGroups: 4,
  withoutPins: 5,
  withoutBaselines: 6,
  withoutSplits: 7,
  withoutKeptDrains: 8,
  current: 9,
} as const

interface Snapshot {
  readonly view: number
  readonly formatLevel: number
  readonly lastNumber: number
  readonly lastEpoch: number
  readonly members: readonly Member[]
  /** In the order in which they were claimed. */
  readonly homes: readonly Home[]
  readonly shards: readonly Shard[]
  readonly groups: readonly TypeGroup[]
  readonly leases: readonly Lease[]
  readonly settings: readonly Setting[]
  readonly revoked: readonly string[]
  readonly ended: readonly Ended[]
  readonly replicas: readonly KeyedSet[]
  readonly stoppedRoots: readonly string[]
  readonly journals: readonly NodeJournal[]
  readonly baselines: readonly Baseline[]
  readonly expectedBack: readonly number[]
  readonly heldPlacement: HeldPlacement | undefined
  readonly keptDrains: readonly KeptDrain[]
  readonly unmirroredRoots: readonly string[]
}

interface KeyedSet extends ReplicaSet {
  readonly key: string
}

interface TypeGroup {
  readonly type: string
  readonly group: number
}

interface Setting {
  readonly key: string
  readonly value: string
}

export function snapshotState({ ledger: tables }: ClusterState): Uint8Array {
  const { members, homes, shards, leases, settings, revoked, ended } = tables
  const written = formatAt(tables.formatLevel)
  return toBytes(schemas[written], written, {
    view: members.view,
    formatLevel: tables.formatLevel,
    lastNumber: members.lastNumber,
    lastEpoch: homes.lastEpoch,
    members: [...members.all()],
    homes: [...homes.all()],
    shards: shards.all(),
    groups: Array.from(shards.groups, ([type, group]) => ({ type, group })),
    leases: [...leases.values()],
    settings: [...settings].map(([key, value]) => ({ key, value })),
    revoked: [...revoked],
    ended,
    replicas: Array.from(tables.replicas.replicaSets(), ([key, set]) => ({ key, ...set })),
    stoppedRoots: [...tables.replicas.stopped],
    journals: [...tables.replicas.journals.values()],
    baselines: tables.baselines.all(),
    expectedBack: [...tables.expectedBack],
    heldPlacement: tables.heldPlacement,
    keptDrains: [...tables.keptDrains.values()],
    unmirroredRoots: [...tables.replicas.unmirrored],
  })
}

function formatAt(formatLevel: number): keyof typeof schemas {
  if (formatLevel < replicaSetsVersion) return formats.withoutReplicas
  if (formatLevel < shardGroupsVersion) return formats.withoutGroups
  if (formatLevel < councilLevels.pinnedShards) return formats.withoutPins
  if (formatLevel < councilLevels.baselines) return formats.withoutBaselines
  if (formatLevel < councilLevels.splitCopies) return formats.withoutSplits
  return formatLevel < councilLevels.retiredNodes ? formats.withoutKeptDrains : formats.current
}

/** @throws {Fault} `snapshot-malformed` */
export function restoreState(bytes: Uint8Array): ClusterState {
  try {
    const declared = new ByteReader(bytes).number()
    const found = Object.values(formats).find((one) => one === declared) ?? formats.current
    return new ClusterState(tablesOf(fromBytes(schemas[found], found, bytes)))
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
  tables.formatLevel = snapshot.formatLevel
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
  for (const { type, group } of snapshot.groups) shards.groups.set(type, group)
  const groupCount = Math.max(0, ...shards.groups.values()) + 1
  const isTable =
    snapshot.shards.length === groupCount * shardCount &&
    snapshot.shards.every(({ shard }, at) => shard === at)
  invariant(isTable, 'The shard table is incomplete')
  shards.restore(snapshot.shards)
  for (const lease of snapshot.leases) leases.set(lease.name, lease)
  for (const { key, value } of snapshot.settings) settings.set(key, value)
  for (const peer of snapshot.revoked) revoked.add(peer)
  tables.ended = snapshot.ended
  for (const { key, ...set } of snapshot.replicas) tables.replicas.put(key, set)
  for (const rootPath of snapshot.stoppedRoots) tables.replicas.stopped.add(rootPath)
  for (const journal of snapshot.journals) tables.replicas.journals.set(journal.node, journal)
  for (const baseline of snapshot.baselines) tables.baselines.put(baseline)
  for (const rootPath of snapshot.unmirroredRoots) tables.replicas.unmirrored.add(rootPath)
  for (const number of snapshot.expectedBack) tables.expectedBack.add(number)
  tables.heldPlacement = snapshot.heldPlacement
  for (const drain of snapshot.keptDrains) tables.keptDrains.set(drain.peer, drain)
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
  supportedLevel: uint(),
})

const endedFields: Fields<Ended> = {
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
  isVisitor: constant(undefined),
}

const setFields: Fields<KeyedSet> = {
  key: field.replicaKey,
  version: uint(),
  inSync: field.nodeNames,
  unverified: field.nodeNames,
  lost: field.nodeNames,
  split: constant(undefined),
}

const splitCopy = record<SplitCopy>({ former: field.nodeName, substitute: field.nodeName, since: uint() })

const nodeJournal = record<NodeJournal>({
  node: field.nodeName,
  member: uint(),
  isTrusted: flag,
  position: uint(),
  lostPosition: uint(),
  isLossAccepted: flag,
  importedTypes: field.importedTypes,
})

const shardsMax = shardCount * shardGroupsMax
const setsMax = homesMax + stoppedRootsMax + shardsMax
const shardFields: Fields<Shard> = {
  shard: uint(),
  owner: uint(),
  epoch: uint(),
  from: uint(),
  target: optional(uint()),
  needs: optional(field.hosts),
  isReturning: optional(flag),
  pin: optional(field.pin),
  writerEpoch: constant(undefined),
}
const unpinned = { ...shardFields, pin: constant(undefined) }
const versionless = { ...unpinned, needs: constant(undefined), isReturning: constant(undefined) }

const fields: Fields<Snapshot> = {
  view: uint(),
  formatLevel: uint(),
  lastNumber: uint(),
  lastEpoch: uint(),
  members: list(member, membersMax),
  homes: list(field.home, homesMax),
  shards: list(record<Shard>(shardFields), shardsMax),
  groups: list(record<TypeGroup>({ type: field.nodeName, group: uint(shardGroupsMax - 1) }), settingsMax),
  leases: list(record<Lease>({ name: field.path, member: uint(), epoch: uint() }), leasesMax),
  settings: list(record<Setting>({ key: field.nodeName, value: field.setting }), settingsMax),
  revoked: list(field.peer, revokedPeersMax),
  ended: list(record<Ended>(endedFields), decisionsMax),
  replicas: list(record<KeyedSet>(setFields), setsMax),
  stoppedRoots: list(field.top, stoppedRootsMax),
  journals: list(nodeJournal, Infinity),
  baselines: constant([]),
  expectedBack: constant([]),
  heldPlacement: constant(undefined),
  keptDrains: constant([]),
  unmirroredRoots: constant([]),
}

const logPosition = record<LogPosition>({ node: field.nodeName, position: uint() })
const heldPlacement = record<HeldPlacement>({
  since: uint(),
  nodes: list(record<HeldNode>({ name: field.nodeName, mirrors: field.nodeNames }), membersMax),
  owners: list(uint(), shardsMax),
})

const fieldsWithBaselines: Fields<Snapshot> = {
  ...fields,
  shards: list(record<Shard>({ ...shardFields, writerEpoch: optional(uint()) }), shardsMax),
  ended: list(record<Ended>({ ...endedFields, isVisitor: optional(flag) }), decisionsMax),
  baselines: list(record<Baseline>({ shard: uint(), logs: list(logPosition, 2) }), shardsMax * baselinesMax),
  expectedBack: list(uint(), membersMax),
  heldPlacement: optional(heldPlacement),
}

const fieldsWithSplits: Fields<Snapshot> = {
  ...fieldsWithBaselines,
  replicas: list(record<KeyedSet>({ ...setFields, split: optional(splitCopy) }), setsMax),
}

const keptDrain = record<KeptDrain>({
  peer: field.peer,
  node: field.nodeName,
  member: uint(),
  until: enumOf('restart', 'undo', 'never'),
})

const schemas = {
  [formats.current]: record<Snapshot>({
    ...fieldsWithSplits,
    keptDrains: list(keptDrain, keptDrainsMax),
    unmirroredRoots: list(field.top, stoppedRootsMax),
  }),
  [formats.withoutKeptDrains]: record<Snapshot>(fieldsWithSplits),
  [formats.withoutSplits]: record<Snapshot>(fieldsWithBaselines),
  [formats.withoutBaselines]: record<Snapshot>(fields),
  [formats.withoutPins]: record<Snapshot>({ ...fields, shards: list(record<Shard>(unpinned), shardsMax) }),
  [formats.withoutGroups]: record<Snapshot>({
    ...fields,
    shards: list(record<Shard>(versionless), shardCount),
    groups: constant([]),
  }),
  [formats.withoutReplicas]: record<Snapshot>({
    ...fields,
    groups: constant([]),
    shards: list(record<Shard>({ ...versionless, target: constant(undefined) }), shardCount),
    replicas: constant([]),
    stoppedRoots: constant([]),
    journals: constant([]),
  }),
}
