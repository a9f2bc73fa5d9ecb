// Finds and describes the records that a backup of a cluster's trusted members would lack.
import { escapeText } from '../../../runtime/faults/escape.ts'
import { isTrusted } from '../../../runtime/cluster/state/member.ts'
import { missingHolders, shardIn } from '../../../runtime/cluster/state/replicas/replica-set.ts'
import type { ClusterFacts } from '../../../runtime/cluster/state/cluster-facts.ts'

const listedMax = 10

/** The shards and roots whose latest records may exist only on a node that is not in the backup. */
export interface MissingData {
  readonly node: string
  readonly shards: readonly number[]
  readonly roots: readonly string[]
}

export function findMissingData(facts: ClusterFacts): MissingData[] {
  const included = {
    replicaMember(node: string) {
      const member = facts.replicaMember(node)
      return member !== undefined && isTrusted(member) ? member : undefined
    },
  }
  // A restore does not keep split copies.
  const gaps = [...facts.replicaSets()].flatMap(([key, set]) =>
    missingHolders(included, { ...set, split: undefined }).map((node) => ({ node, key })),
  )
  return Array.from(
    Map.groupBy(gaps, ({ node }) => node),
    ([node, own]) => ({
      node,
      shards: own.flatMap(({ key }) => shardIn(key) ?? []).toSorted((a, b) => a - b),
      roots: own.flatMap(({ key }) => (shardIn(key) === undefined ? [key] : [])).toSorted(),
    }),
  )
}

export function missingText(missing: readonly MissingData[]): string {
  const parts = missing.map(({ node, shards, roots }) => {
    const lists = [...listText('shards', shards), ...listText('roots', roots)]
    return `${lists.join(' and ')} on "${node}"`
  })
  return escapeText(parts.join('; '), 2_000)
}

function listText(noun: string, items: readonly (string | number)[]): string[] {
  const more = items.length > listedMax ? ', ...' : ''
  return items.length === 0
    ? []
    : [`${items.length} ${noun} (${items.slice(0, listedMax).join(', ')}${more})`]
}
