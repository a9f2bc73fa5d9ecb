// The steps that roll a second release of an app out and back, in a simulation and on real processes.
import type { RolledBack } from '../../../node/commands/built-in/cluster/releases/cluster-rollback.ts'
import type { Node } from '../../../node/node.ts'

/** Set for a real process that runs the second release. */
export const secondReleaseVariable = 'TROUPE_CHAOS_SECOND_RELEASE'

export interface RollingCluster {
  readonly names: readonly string[]
  /** Stops a node gracefully, and resolves once it runs again. */
  replace(name: string, isSecondRelease: boolean): Promise<unknown>
  /** Runs `convertBack` on a node. */
  convertBack(name: string): Promise<unknown>
}

export async function rollOut({ names, replace }: RollingCluster): Promise<void> {
  for (const name of names) await replace(name, true)
}

/** One node returns first, because the newer code needs a node to hand the converted state to. */
export async function rollBack(cluster: RollingCluster): Promise<void> {
  for (const [index, name] of cluster.names.entries()) {
    await cluster.replace(name, false)
    if (index < cluster.names.length - 1) await cluster.convertBack(name)
  }
}

export async function convertBack(node: Node): Promise<void> {
  const { moves, shards } = await node.apps.call<RolledBack>('cluster rollback')
  const problems = [
    ...shards.flatMap(({ problem }) => problem ?? []),
    ...moves.flatMap(({ fault }) => fault?.message ?? []),
  ]
  if (problems.length > 0) throw new Error(`the second release cannot be rolled back: ${problems.join('; ')}`)
}
