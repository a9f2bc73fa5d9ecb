// Bounds what the analysis remembers of nodes that no longer report, since pods get new names with each release.

/** A node that has only missed a sample continues from its last report. */
const absentNodesKept = 32

export function forgetAbsentNodes(
  byNode: Map<string, unknown>,
  reports: readonly { readonly node: string }[],
): void {
  const absent = new Set(byNode.keys()).difference(new Set(reports.map(({ node }) => node)))
  if (absent.size > absentNodesKept) for (const node of absent) byNode.delete(node)
}
