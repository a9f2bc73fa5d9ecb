// The format level: the one number that says what a node may store. docs/internals/formats.md lists the formats.
import { Fault } from '../faults/fault.ts'

/** The oldest level at which this release runs actors, that of 0.9.0. A cluster below it raises itself first. */
export const oldestFormatLevel = 10
/** The level of this release. A lone node and a new cluster have it, and `cluster finalize` raises a cluster to it. */
export const newestFormatLevel = 11

/**
 * The features that may store their data only once the cluster is finalized, with their format levels. Compare
 * `node.formatLevel` with an entry, or pass the entry to `requireFormatLevel`.
 */
export const formatLevels = {
  importedTimers: 11,
  /** Login names that differ from ids, the stored kind of ids, and the accepted OpenID providers. */
  userIds: 11,
  guardedTimers: 11,
  guardedRuns: 11,
  keyedCalls: 11,
  managedSchedules: 11,
  gatewayObjects: 11,
  /** Their tokens and tombstones. A node of the previous release would not keep tenants apart. */
  tenants: 11,
} as const

/** Logged once for data that was last used with a release before 0.9.0, whose defaults may have differed. */
export const upgradeNotice: string =
  'This data was last used with an earlier release of Troupe, whose defaults may differ. The upgrade steps are in docs/operations/upgrade-troupe.md.'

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
