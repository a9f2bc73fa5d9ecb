// accept-loss: gives up the records that only an absent or wiped node has.
import { flag, nodeName } from '../../framework/parameters.ts'
import { requireCluster } from '../../framework/require-cluster.ts'
import { missingHolders, shardIn } from '../../../../runtime/cluster/state/replicas/replica-set.ts'
import { defineCommand } from '../../framework/define.ts'
import { isTrusted } from '../../../../runtime/cluster/state/member.ts'
import { listedActorsMax } from '../../../cluster/mirrors/mirrors.ts'
import { preparedTransactions } from '../../admin/statistics/prepared-transactions.ts'
import { dateText } from '../../framework/date-text.ts'
import { lastWriteCall, storedActorsCall } from '../../../cluster/mirrors/mirror-calls.ts'
import type { PreparedTransaction } from '../../admin/statistics/prepared-transactions.ts'
import type { Cluster } from '../../../cluster/cluster.ts'
import type { Command } from '../../framework/define.ts'

/** The roots whose last surviving write the preview looks up. */
const datedRootsMax = 100

type Kind = readonly [name: string, actors: string[]]

export interface AcceptLossInput {
  readonly holder: string
  readonly confirm: boolean
}

export interface AcceptLossResult {
  readonly holder: string
  /** How many roots and shards were waiting for it. */
  readonly roots: number
  readonly shards: number
  /** The waiting roots, and the entities of the waiting shards of which a live node has a copy. */
  readonly actors: readonly string[]
  /** More are known than `actors` lists. */
  readonly hasMoreActors: boolean
  /** Live entities that wait for a decider in those shards. Each transaction may take effect in part. */
  readonly transactions?: readonly PreparedTransaction[]
  /** For each entity type and root in `actors`, the newest write that a live node has, or null. */
  readonly returnsTo?: readonly { readonly kind: string; readonly at: string | null }[]
  readonly isAccepted: boolean
  /** The nodes that records are still waiting for. */
  readonly waitingFor: readonly string[]
}

export const acceptLoss: Command<AcceptLossInput, AcceptLossResult> = defineCommand({
  name: 'accept-loss',
  summary: 'Give up the records that only a lost node has.',
  details:
    "Actors that wait for the node continue from the newest copy on a live node, or empty if there is none. Acknowledged writes may be lost, so first restore the node's journal from your backup. Without --confirm, only shows what is waiting. " +
    'It lists the waiting roots, the transactions that the loss may split, and the entities whose surviving ' +
    'copy may be outdated. For each entity type and root, it prints the time of the newest write that a live ' +
    'node has: the data returns to that time or earlier.',
  risk: 'high',
  role: 'admin',
  parameters: { holder: nodeName('the node whose journal is gone'), confirm: flag('accept the loss') },
  examples: ['accept-loss berlin', 'accept-loss berlin --confirm'],
  view: async () => (await import('./accept-loss.view.ts')).acceptLoss,
  async run({ holder, confirm }, { node }) {
    const cluster = requireCluster(node, 'accept-loss')
    const { councilClient } = cluster
    const waiting = () =>
      [...councilClient.facts.replicaSets()].map(([key, set]) => ({
        key,
        nodes: missingHolders(councilClient.facts, set),
      }))
    await councilClient.council.read()
    const affected = waiting().filter(({ nodes }) => nodes.includes(holder))
    const { roots = [], shards = [] } = Object.groupBy(
      affected.map(({ key }) => key),
      (key) => (shardIn(key) === undefined ? 'roots' : 'shards'),
    )
    const entities = await knownEntities(cluster, shards)
    const known = [...roots.toSorted(), ...entities]
    const returnsTo = await newestWrites(cluster, [
      ...Map.groupBy(entities, (path) => `${path.split('/', 1).join()}/*`),
      ...known.slice(0, Math.min(roots.length, datedRootsMax)).map((root): Kind => [root, [root]]),
    ])
    const transactions = (await preparedTransactions(node)).filter(({ decider }) =>
      shards.some((key) => shardIn(key) === cluster.facts.shardOf(decider)?.shard),
    )
    const isAccepted = confirm && affected.length > 0
    if (isAccepted) await councilClient.proposals.order({ type: 'accept-loss', node: holder })
    const waitingFor = [...new Set(waiting().flatMap(({ nodes }) => nodes))].toSorted()
    const listed = { actors: known.slice(0, listedActorsMax), hasMoreActors: known.length > listedActorsMax }
    return {
      holder,
      roots: roots.length,
      shards: shards.length,
      ...listed,
      transactions,
      returnsTo,
      isAccepted,
      waitingFor,
    }
  },
})

/** A member that does not answer is skipped, because the loss must be acceptable without it. */
async function knownEntities(cluster: Cluster, shards: readonly string[]): Promise<string[]> {
  if (shards.length === 0) return []
  const lists = [...cluster.facts.members()]
    .filter(isTrusted)
    .map(({ number }) => cluster.calls.ask(number, storedActorsCall, shards).catch(() => []))
  return [...new Set((await Promise.all(lists)).flat())].toSorted()
}

async function newestWrites(
  cluster: Cluster,
  kinds: readonly Kind[],
): Promise<NonNullable<AcceptLossResult['returnsTo']>> {
  const members = [...cluster.facts.members()].filter(isTrusted)
  const lookups = kinds.map(async ([kind, actors]) => {
    const times = members.map(({ number }) => cluster.calls.ask(number, lastWriteCall, actors).catch(() => 0))
    const newestMs = Math.max(0, ...(await Promise.all(times)))
    return { kind, at: newestMs === 0 ? null : dateText(newestMs) }
  })
  return await Promise.all(lookups)
}
