// Wires up the RPC service that this node offers to its peers, and counts rejected requests.
import { definitionName } from '../../actors/cluster/placement/hosting.ts'
import { Fault } from '../../runtime/fault.ts'
import { Hearsay } from './hearsay.ts'
import { NodeDesk } from './node-desk.ts'
import type { ClusterParts } from './cluster-parts.ts'
import type { HearsayParts } from './hearsay.ts'
import type { NodeDeskParts, SpawnWish } from './node-desk.ts'
import type { VerbOrder } from '../verbs/verb-order.ts'

export interface ErrandParts
  extends
    Pick<ClusterParts, 'fleet' | 'definitions'>,
    Pick<NodeDeskParts, 'moves'>,
    Omit<HearsayParts, 'refused' | 'goesAnywhere'> {}

export class Errands {
  readonly #parts: ErrandParts
  /** Rejected calls and messages, by reason. */
  readonly refused: Map<string, number> = new Map()

  readonly hearsay: Hearsay

  constructor(parts: ErrandParts) {
    this.#parts = parts
    this.hearsay = new Hearsay({
      ...parts,
      goesAnywhere: (definition) => parts.definitions.goesAnywhere(definitionName(definition)),
      refused: (reason) => this.count(reason),
    })
  }

  /** Runs an admin command for another node. Installed by the admin layer. */
  onVerb: (order: VerbOrder, member: number) => Promise<string> = (order) =>
    Promise.reject(
      new Fault(
        'command-unknown',
        `Cannot do "${order.act}" for another node: admin commands are not installed`,
        {
          hint: 'Start the node with `startNode`.',
        },
      ),
    )

  desk(): NodeDesk {
    const { fleet, facts, moves, definitions } = this.#parts
    return new NodeDesk({
      office: fleet.office,
      member: (node) => facts().member(-node),
      mayTell: (node, path) => this.hearsay.mayTell(node, path),
      moves,
      goesAnywhere: (definition) => definitions.goesAnywhere(definition),
      spawn: (wish) => this.#spawn(wish),
      verb: (order, member) => this.onVerb(order, member),
      refused: () => this.count('call-refused'),
    })
  }

  /** Counts a rejection or drop that has no caller to report to. */
  count(reason: string): void {
    this.refused.set(reason, (this.refused.get(reason) ?? 0) + 1)
  }

  async #spawn({ definition: of, version, name, ...rest }: SpawnWish): Promise<string> {
    const { definitions, fleet } = this.#parts
    const definition = definitions.get(of)
    if (definition.version !== version) throw differs(of, version, definition.version)
    return (await fleet.spawn({ definition, name, wish: 'auto', ...rest })).path
  }
}

function differs(definition: string, version: number, own: number): Fault {
  return new Fault(
    'definition-differs',
    `Cannot spawn "${definition}" of version ${version}: this node has loaded version ${own}`,
    { hint: 'Load the same files on both nodes.' },
  )
}
