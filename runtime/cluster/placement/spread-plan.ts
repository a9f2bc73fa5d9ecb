// Plans moves of named roots that even out load across nodes.
import { hosting } from './hosting.ts'
import { isOpen } from '../state/member.ts'
import type { ClusterFacts } from '../state/cluster-facts.ts'
import type { Home } from '../state/home.ts'

/** One root, and where it should go. */
export interface NodeMove {
  readonly path: string
  /** Names of nodes. */
  readonly from: string
  readonly to: string
  /** Human-readable reason. */
  readonly why: string
}

/** Whether a root must stay on its node. */
export type IsPinned = (home: Home) => boolean

/** Weight of full load relative to an average root count; the same as in `Spread`. */
const busyWeight = 2
/** Tolerated imbalance, as a fraction of the average node. */
const tolerance = 0.2

interface NodeLoad {
  readonly number: number
  readonly name: string
  readonly hosts: readonly string[]
  roots: number
  /** Assumed to be divided equally among its roots. */
  load: number
  readonly homes: IteratorObject<Home, undefined>
}

/** Plans moves from the most to the least loaded node. Each root moves at most once; colocated roots stay. */
export function planSpread(
  cluster: ClusterFacts,
  movesMax: number,
  isPinned: IsPinned = () => false,
): NodeMove[] {
  const sides = [...cluster.members()].filter(isOpen).map((member): NodeLoad => {
    const { number, name, hosts, load } = member
    const homes = [...cluster.homesOf(number)].values().filter((home) => !isPinned(home))
    return { number, name, hosts, load, roots: cluster.homeCountOf(number), homes }
  })
  const all = sides.reduce((sum, { roots }) => sum + roots, 0)
  const share = sides.length / Math.max(1, all)
  const scoreOf = ({ roots, load }: NodeLoad): number => roots * share + load * busyWeight
  const moves: NodeMove[] = []
  while (moves.length < movesMax) {
    const [to, ...others] = sides.toSorted((a, b) => scoreOf(a) - scoreOf(b) || a.number - b.number)
    const from = others.at(-1)
    if (to === undefined || from === undefined) break
    const part = from.load / Math.max(1, from.roots)
    const gap = scoreOf(from) - scoreOf(to)
    // Skip a move that would only reverse the imbalance.
    if (gap <= tolerance || gap < 2 * (share + part * busyWeight) - Number.EPSILON) break
    const home = nextFor(cluster, from, to)
    if (home === undefined) break
    const why = `"${from.name}" has ${describeLoad(from)}, "${to.name}" ${describeLoad(to)}`
    moves.push({ path: home.top, from: from.name, to: to.name, why })
    from.roots--
    from.load -= part
    to.roots++
    to.load += part
  }
  return moves
}

function nextFor(cluster: ClusterFacts, from: NodeLoad, to: NodeLoad): Home | undefined {
  for (;;) {
    const { value } = from.homes.next()
    if (value === undefined) return undefined
    const isFree = value.onLoss === 'rehome' && cluster.kinOf(value.top).length === 0
    if (isFree && hosting(to.hosts, value.definition) === 'same') return value
  }
}

function describeLoad({ roots, load }: NodeLoad): string {
  return `${roots} root${roots === 1 ? '' : 's'} and is ${Math.round(load * 100)} % busy`
}
