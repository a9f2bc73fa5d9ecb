// Faults for actors whose records are on nodes that cannot supply them.
import { Fault } from '../../../runtime/faults/fault.ts'
import { shardOf } from '../../../runtime/cluster/placement/shard-of.ts'
import { missingHolders, shardKey } from '../../../runtime/cluster/state/replicas/replica-set.ts'
import type { ClusterFacts } from '../../../runtime/cluster/state/cluster-facts.ts'
import type { ShardGroups } from '../../../runtime/cluster/placement/shard-of.ts'

export interface MissingRecords {
  readonly holders: readonly string[]
  /** Whether the holders are back without the records. */
  readonly isLost: boolean
}

export interface UnavailableUnits {
  readonly units: readonly (readonly [key: string, missing: MissingRecords])[]
  readonly entityTypes: readonly string[]
  readonly groups: ShardGroups
}

/** @param key the actor's unit @returns undefined if the records are available */
export function recordsUnavailable(facts: ClusterFacts, key: string, path: string): Fault | undefined {
  const missing = missingRecords(facts, key)
  return missing && missingRecordsFault(missing, path)
}

export function missingRecords(facts: ClusterFacts, key: string): MissingRecords | undefined {
  const set = facts.replicas(key)
  const holders = missingHolders(facts, set)
  return holders.length === 0 ? undefined : { holders, isLost: holders === set.lost }
}

/** Lets a worker thread, which has no cluster state, explain a timeout. */
export function explainFrom({
  units,
  entityTypes,
  groups,
}: UnavailableUnits): (path: string) => Fault | undefined {
  const byKey = new Map(units)
  return (path) => {
    const parts = path.split('/')
    const [type = ''] = parts
    const keys = parts.map((_, index) => parts.slice(0, parts.length - index).join('/'))
    if (entityTypes.includes(type)) keys.push(shardKey(shardOf(parts.slice(0, 2).join('/'), groups)))
    const missing = keys.map((key) => byKey.get(key)).find((found) => found !== undefined)
    return missing && missingRecordsFault(missing, path)
  }
}

/** The quoted commands that give up the records of these nodes. */
export function acceptLossCommands(nodes: readonly string[]): string {
  return nodes.map((node) => `"accept-loss ${node}"`).join(' and ')
}

function missingRecordsFault({ holders, isLost }: MissingRecords, path: string): Fault {
  const state = isLost ? 'journal now empty, damaged or outdated' : 'down'
  return new Fault(
    'records-unavailable',
    `Cannot run "${path}": its records are held by ${holders.join(', ')} (${state})`,
    {
      hint: `Start those nodes with their journals. If a journal is gone for good, first restore it from your backup, and only then run ${acceptLossCommands(holders)}.`,
      details: { holders: [...holders] },
    },
  )
}

export function recordsUnreachable(path: string, node: string, cause?: unknown): Fault {
  return new Fault(
    'records-unreachable',
    `Cannot run "${path}": node "${node}" may have its newest records, but did not supply them`,
    {
      hint: 'Retry, and check that node with "why" and "journal verify".',
      details: { holders: [node] },
      cause,
    },
  )
}
