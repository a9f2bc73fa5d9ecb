// Starts a cluster node with the benchmark actors loaded.
import { startNode } from 'troupe'
import type { Node } from 'troupe'
import type { Cluster } from '../../node/cluster/cluster.ts'

export interface BenchNodeOptions {
  readonly name: string
  /** Must already contain the node's keys. */
  readonly folder: string
  readonly passphrase: string
  readonly seeds: readonly string[]
  /** The folder of its journal; default none. */
  readonly journal?: string
  /** Default a free port of this machine. */
  readonly listen?: readonly string[]
}

export interface BenchNode {
  readonly node: Node
  readonly cluster: Cluster
  readonly member: number
}

export async function startBenchNode({ name, journal, ...cluster }: BenchNodeOptions): Promise<BenchNode> {
  const extension = import.meta.url.endsWith('.ts') ? 'ts' : 'js'
  const load = ['../threads/actors', './bulk-sink', '../move/stateful-actor', '../move/durable-actor'].map(
    (file) => new URL(`${file}.${extension}`, import.meta.url).href,
  )
  const node = await startNode({ name, load, cluster, ...(journal === undefined ? {} : { journal }) })
  if (node.cluster === undefined) throw new Error('the node started without a cluster')
  return { node, cluster: node.cluster, member: node.cluster.member }
}
