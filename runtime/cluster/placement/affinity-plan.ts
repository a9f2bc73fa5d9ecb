// Plans moves of roots to the node that sends them the most messages.
import { hosting } from './hosting.ts'
import { isOpen } from '../state/member.ts'
import type { ClusterFacts } from '../state/cluster-facts.ts'
import type { Home } from '../state/home.ts'
import type { Member } from '../state/member.ts'
import type { IsPinned, NodeMove } from './spread-plan.ts'

/** Messages per second by target root. */
export type Rates = readonly (readonly [top: string, rate: number])[]

/** One node's traffic sample. */
export interface TrafficSample {
  /** Messages sent to remote roots. */
  readonly sent: Rates
  /** Messages handled by local roots, from any sender. */
  readonly handled: Rates
}

/** Remote messages per second that a move must save. */
const gainRateMin = 20
/** How far the target's load may exceed the source's. */
const busierMax = 0.2

interface Candidate {
  readonly home: Home
  readonly from: Member
  readonly to: Member
  readonly rate: number
  /** Rate from the root's own node. */
  readonly nearRate: number
  readonly gain: number
}

/**
 * Plans moves, best first. Each root moves at most once. Moves between two nodes go one way only, or two
 * communicating roots would swap places.
 * @param samples by the numbers of the members
 */
export function planAffinity(
  cluster: ClusterFacts,
  samples: ReadonlyMap<number, TrafficSample>,
  movesMax: number,
  isPinned: IsPinned = () => false,
): NodeMove[] {
  const handled = new Map([...samples].map(([member, sample]) => [member, new Map(sample.handled)]))
  const candidates = [...sendersOf(cluster, samples)]
    .flatMap(([rootPath, senders]) => candidateOf(cluster, handled, { top: rootPath, senders }) ?? [])
    .filter((one) => one.gain >= gainRateMin && !isPinned(one.home))
    .toSorted((a, b) => b.gain - a.gain || (a.home.top < b.home.top ? -1 : 1))
  const moves: NodeMove[] = []
  for (const { home, from, to, rate, nearRate } of candidates) {
    if (moves.length === movesMax) break
    if (moves.some((move) => move.from === to.name && move.to === from.name)) continue
    const why = `"${to.name}" sends it ${Math.round(rate)} messages/s, "${from.name}" ${Math.round(nearRate)}`
    moves.push({ path: home.top, from: from.name, to: to.name, why })
  }
  return moves
}

/** Remote message rates by root and sending member. */
function sendersOf(
  cluster: ClusterFacts,
  samples: ReadonlyMap<number, TrafficSample>,
): Map<string, Map<number, number>> {
  const senders = new Map<string, Map<number, number>>()
  for (const [member, { sent }] of samples)
    for (const [rootPath, rate] of sent) {
      const owner = cluster.home(rootPath)?.member ?? 0
      if (owner === 0 || owner === member) continue
      senders.set(rootPath, (senders.get(rootPath) ?? new Map<number, number>()).set(member, rate))
    }
  return senders
}

function candidateOf(
  cluster: ClusterFacts,
  handled: ReadonlyMap<number, ReadonlyMap<string, number>>,
  { top: rootPath, senders }: { readonly top: string; readonly senders: ReadonlyMap<number, number> },
): Candidate | undefined {
  const home = cluster.home(rootPath)
  const [topSender] = [...senders].toSorted(([a, some], [b, others]) => others - some || a - b)
  const from = cluster.member(home?.member ?? 0)
  const to = cluster.member(topSender?.[0] ?? 0)
  if (home === undefined || topSender === undefined || from === undefined || to === undefined)
    return undefined
  if (!isOpen(to) || to.load - from.load > busierMax) return undefined
  const isFree =
    (home.onLoss === 'rehome' || home.onLoss === 'follow') && cluster.kinOf(rootPath).length === 0
  if (!isFree || hosting(to.hosts, home.definition) !== 'same') return undefined
  const allRate = handled.get(from.number)?.get(rootPath)
  // The gain is unknown without a sample from the root's node.
  if (allRate === undefined) return undefined
  const remoteRate = [...senders.values()].reduce((sum, rate) => sum + rate, 0)
  const nearRate = Math.max(0, allRate - remoteRate)
  const [, rate] = topSender
  return { home, from, to, rate, nearRate, gain: rate - nearRate }
}
