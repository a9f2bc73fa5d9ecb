// Selects the cluster nodes that a command runs on.
import { requireCluster } from '../require-cluster.ts'
import { Fault } from '../../../../runtime/faults/fault.ts'
import { requireMember } from '../require-member.ts'
import type { Member } from '../../../../runtime/cluster/state/member.ts'
import type { CommandNode } from '../context.ts'
import type { Sources } from './source.ts'
import type { NodeResult } from './location.ts'

/** The `--node` value that selects every node. */
const everyNode = 'all'

/** The target when `--node` is omitted. */
export type DefaultTarget = 'own' | 'all'

/** Fan-out rules for a single-result command. */
export interface FanOut<I, D> {
  unasked(input: I): DefaultTarget
  /** Merges the nodes' results. The local result, if any, comes first. */
  merge(parts: readonly NodeResult<D>[], input: I): D
  readonly listing?: Listing<I, D>
}

/** How a command that lists the actors of all threads gets the roots that a move has hidden from it. */
export interface Listing<I, D> {
  /** The listed paths, with those of all roots. Undefined if the limit has cut the list anyway. */
  pathsIfComplete(result: D): readonly string[] | undefined
  /** @param subtree the command's result when its `path` is that of one root */
  add(result: D, subtree: D, input: I): D
}

/** Fan-out rules for a streaming command. */
export interface StreamFanOut<I, R> {
  unasked(input: I): DefaultTarget
  /** Merges the nodes' streams. Records already carry their node name. */
  merge(sources: Sources<R>, input: I): AsyncIterable<R>
}

/** The remote targets, and whether the local node is included. */
export interface TargetNodes {
  readonly members: readonly Member[]
  readonly isOwn: boolean
  /** The node was selected by name, so a timeout is a fault. */
  readonly isNamed: boolean
}

/**
 * Resolves `--node` to the target nodes.
 * @returns undefined: this node alone, as if there were no cluster
 * @throws {Fault} `cluster-missing` `node-unknown`
 */
export function targetNodes(
  node: CommandNode,
  command: string,
  { input, unasked }: { readonly input: unknown; readonly unasked: DefaultTarget },
): TargetNodes | undefined {
  const { node: named } = Object(input) as { readonly node?: string }
  const { cluster } = node
  const wanted = named ?? (unasked === 'all' ? everyNode : node.name)
  if (cluster === undefined) {
    if (wanted !== node.name && wanted !== everyNode) requireCluster(node, `${command} --node ${named}`)
    return undefined
  }
  if (wanted === everyNode) {
    const members = [...cluster.facts.members()].filter(({ number }) => number !== cluster.member)
    return { members, isOwn: true, isNamed: false }
  }
  if (wanted === node.name)
    return named === undefined ? undefined : { members: [], isOwn: true, isNamed: true }
  return { members: [requireMember(cluster.facts, wanted, `${command} --node`)], isOwn: false, isNamed: true }
}

export function nodeTimedOut(node: string, command: string, ms: number): Fault {
  return new Fault('node-silent', `Cannot run "${command}" on node "${node}": timed out after ${ms} ms`, {
    hint: 'Check its connection with "nodes" and its status with "why NODE".',
    outcome: 'unknown',
  })
}
