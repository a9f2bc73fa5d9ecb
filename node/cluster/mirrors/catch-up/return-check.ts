// A disk can return as it was a moment before its node stopped, which the reported positions are too rare to show. So
// before a node registers its journal, and with that counts as a mirror, it looks at the other holders of its units:
//
// 1. It waits briefly for those that are away.
// 2. It lists what each has logged since their baseline. Roots are compared whole.
// 3. Where a holder has a newer record, this node leaves the in-sync set, and catches up like any other node.
//
// Step 2 only reads, so nodes that start together check each other. If each is behind the other, their copies are merged.
// Invariant: a unit is served from one rolled-back disk only if no other holder has answered.
import { pause } from '../../../../runtime/time/pause.ts'
import { describeThrown } from '../../../../runtime/faults/thrown.ts'
import { replicaUpdatesMax } from '../../../../runtime/cluster/commands/command.ts'
import { isTrusted } from '../../../../runtime/cluster/state/member.ts'
import { shardIn } from '../../../../runtime/cluster/state/replicas/replica-set.ts'
import { emptyVersion, recordVersions, streamVersion } from '../failover/record-versions.ts'
import { tracesAtOnceMax } from '../failover/replica-query.ts'
import { isNewer } from '../resume-point.ts'
import { baselineWith, callInTime } from './shard-comparison.ts'
import { endMark, versionIn } from './stream-listing.ts'
import { listStreamsCall, recordVersionsCall } from '../mirror-calls.ts'
import type { Behind } from '../../../../runtime/cluster/commands/command.ts'
import type { ClusterFacts } from '../../../../runtime/cluster/state/cluster-facts.ts'
import type { Journal } from '../../../../runtime/contracts/journal.ts'
import type { ReplicationContext } from '../replication-context.ts'
import type { StreamPage } from './stream-listing.ts'

/** How long a starting node waits for the other holders of its records, before it trusts its own disk. */
export const holderWaitMsMax = 2_000
const pollMs = 50

/** Returns early if the membership ends. @throws {Fault} if the council is unreachable, and the check must be repeated */
export async function checkReturn(context: ReplicationContext): Promise<void> {
  const { clock, facts, member, warn } = context
  const self = facts().member(member())
  if (self === undefined || !isTrusted(self)) return
  const untilMs = clock.now() + holderWaitMsMax
  const checks = Array.from(sharedUnits(facts(), self.name), async ([node, keys]) => {
    let problem = 'it is away'
    do {
      const peer = facts().memberByName(node)?.number
      const found =
        peer === undefined
          ? undefined
          : await unitsBehind(context, peer, keys).catch(
              (error: unknown) => void (problem = describeThrown(error).message),
            )
      if (found !== undefined) return await report(context, { member: self.number, ahead: node, keys: found })
      await pause(clock, pollMs)
      if (member() !== self.number) return
    } while (clock.now() < untilMs)
    warn(
      `Starting without comparing ${keys.length} roots and shards with their copies on "${node}": ${problem}`,
    )
  })
  await Promise.all(checks)
}

/** By other holder, the units for which the node counts as in sync. */
function sharedUnits(facts: ClusterFacts, node: string): Map<string, string[]> {
  const shared = new Map<string, string[]>()
  for (const [key, { inSync, unverified, split }] of facts.replicaSets()) {
    if (!inSync.includes(node)) continue
    for (const other of [...inSync, ...unverified, ...(split ? [split.substitute] : [])]) {
      if (other === node || facts.journalOf(other)?.isTrusted !== true) continue
      if (!shared.has(other)) shared.set(other, [])
      shared.get(other)?.push(key)
    }
  }
  return shared
}

async function report(
  { propose }: ReplicationContext,
  { keys, ...nodes }: Omit<Behind, 'type'>,
): Promise<void> {
  for (let from = 0; from < keys.length; from += replicaUpdatesMax)
    await propose({ type: 'behind', ...nodes, keys: keys.slice(from, from + replicaUpdatesMax) })
}

async function unitsBehind(
  context: ReplicationContext,
  peer: number,
  keys: readonly string[],
): Promise<string[]> {
  const { roots = [], shards = [] } = Object.groupBy(keys, (key) =>
    shardIn(key) === undefined ? 'roots' : 'shards',
  )
  return (await Promise.all([shardsBehind(context, peer, shards), rootsBehind(context, peer, roots)])).flat()
}

async function rootsBehind(
  context: ReplicationContext,
  peer: number,
  roots: readonly string[],
): Promise<string[]> {
  const behind: string[] = []
  for (let from = 0; from < roots.length; from += tracesAtOnceMax) {
    const some = roots.slice(from, from + tracesAtOnceMax)
    const theirs = await callInTime(context, peer, recordVersionsCall, some)
    const own = await recordVersions(context, some)
    behind.push(...some.filter((_, at) => isNewer(theirs[at] ?? emptyVersion, own[at] ?? emptyVersion)))
  }
  return behind
}

async function shardsBehind(
  context: ReplicationContext,
  peer: number,
  keys: readonly string[],
): Promise<string[]> {
  const { facts, journal, ownership } = context
  if (keys.length === 0) return []
  const since = keys.map(
    (key) => facts().replicas(key).split?.since ?? baselineWith(context, key, peer)?.peer ?? 1,
  )
  const behind = new Set<string>()
  let next: StreamPage['next'] = { type: 'changed', keys, since, from: Math.min(...since) }
  while (typeof next === 'object' && behind.size < keys.length) {
    const page: StreamPage = await callInTime(context, peer, listStreamsCall, next)
    const lookups = page.streams.map(async ([id, mark]) => {
      const key = ownership.keyOf(id) ?? ''
      if (!behind.has(key) && (await lacks(journal, id, mark))) behind.add(key)
    })
    await Promise.all(lookups)
    next = page.next
  }
  return [...behind]
}

/** Whether the record with this mark is newer than the local ones, or those cannot be read. */
async function lacks(journal: Journal, id: string, mark: string): Promise<boolean> {
  const own = await streamVersion(journal, id).catch(() => undefined)
  if (own === undefined) return true
  return isNewer(versionIn(mark), own) && !(own.records === 0 && mark.endsWith(endMark))
}
