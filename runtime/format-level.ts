// The format level: the one number that says what a node may store. docs/internals/formats.md lists the formats.
import { Fault } from './fault.ts'

/** The oldest level at which this release runs actors, that of 0.8.0. A cluster below it raises itself first. */
export const oldestFormatLevel = 9
/** The level of this release. A lone node and a new cluster have it, and `cluster finalize` raises a cluster to it. */
export const newestFormatLevel = 10

/**
 * The features that may store their data only once the cluster is finalized, with their format levels. Compare
 * `node.formatLevel` with an entry, or pass the entry to `requireFormatLevel`.
 */
export const formatLevels = {
  idSecrets: 10,
  statePatches: 10,
  sql: 10,
  entityImports: 10,
  roomAttributeRequests: 10,
  markedCreations: 10,
  storedDeadLetters: 10,
  staleResultMails: 10,
  lateCancellations: 10,
  withdrawnTypes: 10,
} as const

/**
 * Refuses a feature whose data the previous release could not read, while the cluster may still return to it.
 * @param node a `Node`, or `self.node`
 * @param attempt completes "Cannot …"
 * @throws {Fault} `cluster-unfinalized`
 */
export function requireFormatLevel(
  node: { readonly formatLevel: number },
  level: number,
  attempt: string,
): void {
  if (node.formatLevel >= level) return
  throw new Fault(
    'cluster-unfinalized',
    `Cannot ${attempt} before "troupe cluster finalize": it needs format level ${level}, and the cluster is at ${node.formatLevel}`,
    {
      hint: 'Upgrade every node, then run that command. No node can return to the previous release after it.',
    },
  )
}
