// Plans a target for each root of a draining node.
import { hosting } from './hosting.ts'
import { isOpen } from '../state/member.ts'
import { Spread } from './spread.ts'
import type { ClusterFacts } from '../state/cluster-facts.ts'
import type { Home } from '../state/home.ts'

/** One root, and the name of the node that takes it; undefined if none can. */
export interface DrainMove {
  readonly top: string
  readonly definition: string
  readonly to: string | undefined
}

/** An anonymous root, which is not registered with the cluster until it moves. */
export type AnonymousRoot = Pick<Home, 'top' | 'definition' | 'onLoss'>

export interface DrainPlanOptions {
  /** Selects the named roots to move; default all. */
  readonly isWanted?: (home: Home) => boolean
  /** Anonymous roots to move as well. */
  readonly nameless?: readonly AnonymousRoot[]
  /** By root path, the definitions of its descendants, which the target must also host. */
  readonly needs?: ReadonlyMap<string, readonly string[]>
}

export function planDrain(
  cluster: ClusterFacts,
  from: number,
  { isWanted = () => true, nameless = [], needs }: DrainPlanOptions = {},
): DrainMove[] {
  const open = [...cluster.members()].filter((member) => member.number !== from && isOpen(member))
  const mirrors = open.filter(({ number }) => cluster.member(from)?.mirrors.includes(number) === true)
  const spread = new Spread(open.map((member) => ({ ...member, roots: cluster.homeCountOf(member.number) })))
  return [...[...cluster.homesOf(from)].filter(isWanted), ...nameless].map(
    ({ top: rootPath, definition, onLoss }) => {
      const wanted = [definition, ...(needs?.get(rootPath) ?? [])]
      // Prefer a mirror: it already has the records.
      const mirror =
        onLoss === 'follow'
          ? mirrors.find(({ hosts }) => wanted.every((one) => hosting(hosts, one) === 'same'))
          : undefined
      const number = mirror?.number ?? spread.assign(wanted)
      return { top: rootPath, definition, to: open.find((member) => member.number === number)?.name }
    },
  )
}
