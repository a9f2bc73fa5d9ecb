// Plans a gradual upgrade or rollback by moving roots to nodes with the target version.
import { definitionName, versionIn } from './hosting.ts'
import { isOpen } from '../state/member.ts'
import { Spread } from './spread.ts'
import type { ClusterFacts } from '../state/cluster-facts.ts'
import type { Member } from '../state/member.ts'
import type { AnonymousRoot } from './drain-plan.ts'
import type { IsPinned, NodeMove } from './spread-plan.ts'

export interface UpgradeRequest {
  /** The name of one definition; undefined stands for all. */
  readonly definition: string | undefined
  /** Targets nodes with this label regardless of version; if undefined, `towards` applies. */
  readonly label: string | undefined
  readonly towards: 'newest' | 'oldest'
  /** Fraction of each definition's roots that should run the target version, from 0 to 1. */
  readonly share: number
  /** Anonymous roots by member number; default none. */
  readonly nameless?: ReadonlyMap<number, readonly AnonymousRoot[]>
}

interface Running {
  readonly home: AnonymousRoot
  readonly member: Member
}

/** The roots of one definition and their candidate hosts. */
interface Kind {
  readonly name: string
  readonly running: readonly Running[]
  readonly members: readonly Member[]
}

/** Plans moves until `share` is reached. Roots are always picked in the same order. */
export function planUpgrade(
  cluster: ClusterFacts,
  request: UpgradeRequest,
  isPinned: IsPinned = () => false,
): NodeMove[] {
  const members = [...cluster.members()].filter(isOpen)
  const byName = new Map<string, Running[]>()
  for (const member of members) {
    const named = [...cluster.homesOf(member.number)].filter((home) => !isPinned(home))
    for (const home of [...named, ...(request.nameless?.get(member.number) ?? [])]) {
      const name = definitionName(home.definition)
      if (request.definition !== undefined && name !== request.definition) continue
      const running = byName.get(name)
      if (running === undefined) byName.set(name, [{ home, member }])
      else running.push({ home, member })
    }
  }
  return [...byName].flatMap(([name, running]) => planFor(cluster, { name, running, members }, request))
}

function planFor(
  cluster: ClusterFacts,
  { name, running, members }: Kind,
  { label, towards, share }: UpgradeRequest,
): NodeMove[] {
  const versions = members.map((member) => versionIn(member.hosts, name)).filter((version) => version > 0)
  const wantedVersion = towards === 'newest' ? Math.max(...versions) : Math.min(...versions)
  const able = members.filter((member) => {
    const version = versionIn(member.hosts, name)
    return label === undefined ? version === wantedVersion : version > 0 && member.labels.includes(label)
  })
  const lowest = Math.min(...able.map((member) => versionIn(member.hosts, name)))
  const old = running.filter(({ member }) => !able.includes(member))
  const wanted = Math.ceil(running.length * share) - (running.length - old.length)
  const spread = new Spread(able.map((member) => ({ ...member, roots: cluster.homeCountOf(member.number) })))
  return old
    .toSorted((a, b) => (a.home.top < b.home.top ? -1 : 1))
    .slice(0, Math.max(0, wanted))
    .flatMap(({ home, member }) => {
      // In a rollback no target hosts the root's current version.
      const number = spread.assign([`${name}@${Math.min(lowest, versionIn(member.hosts, name))}`])
      const to = able.find((one) => one.number === number)
      if (to === undefined) return []
      const what = (one: Member): string => `${name}@${versionIn(one.hosts, name)} runs on "${one.name}"`
      return [{ path: home.top, from: member.name, to: to.name, why: `${what(member)}, ${what(to)}` }]
    })
}
