// Faults for actors whose records are on nodes that cannot supply them.
import { Fault } from '../../../runtime/fault.ts'
import { missingHolders } from '../../../runtime/cluster/state/replica-set.ts'
import type { ClusterFacts } from '../../../runtime/cluster/state/cluster-facts.ts'

/** @param key the actor's unit @returns undefined if the records are available */
export function recordsUnavailable(facts: ClusterFacts, key: string, path: string): Fault | undefined {
  const set = facts.replicas(key)
  const holders = missingHolders(facts, set)
  if (holders.length === 0) return undefined
  const state = holders === set.lost ? 'journal now empty, damaged or outdated' : 'down'
  return new Fault(
    'records-unavailable',
    `Cannot run "${path}": its records are held by ${holders.join(', ')} (${state})`,
    {
      hint: 'Start those nodes with their journals. If a journal is gone for good, run "accept-loss NODE".',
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
