// Command handlers for claiming, releasing and moving roots. Each validates before it mutates.
import { homeBytes, homesBytesMax, homesMax, isMirrored } from '../state/home.ts'
import { memberUnknown, refused, siteOf } from './result.ts'
import { councilLevels } from '../state/council-levels.ts'
import { hasRejoinedDrained } from '../state/kept-drain.ts'
import { noReplicas } from '../state/replicas/replica-set.ts'
import type { CommandResult, ClaimResult, Refusal } from './result.ts'
import type { HomeCause } from '../state/change.ts'
import type { Claim, ClaimHomes, HomeMark, RehomeHomes, ReleaseHomes, SettleHomes } from './command.ts'
import type { Home } from '../state/home.ts'
import type { StateTables } from '../state/state-tables.ts'
import type { Member } from '../state/member.ts'

export function claimHomes(tables: StateTables, { member: number, claims }: ClaimHomes): CommandResult {
  const member = tables.members.get(number)
  if (member === undefined) return memberUnknown(number)
  // A draining member may claim its anonymous roots, which it must do to move them.
  const isNew = claims.some(
    ({ top: rootPath }) => !rootPath.includes('$') || !rootPath.startsWith(`${member.name}/`),
  )
  if (member.status === 'draining' && isNew && !hasRejoinedDrained(tables, member)) return draining(member)
  return { type: 'claims', results: claims.map((claim) => claimHome(tables, member, claim)) }
}

export function releaseHomes(tables: StateTables, { member, homes }: ReleaseHomes): CommandResult {
  let count = 0
  for (const mark of homes) {
    const home = marked(tables, mark)
    if (home?.member !== member) continue
    releaseHome(tables, home, 'released')
    count++
  }
  return { type: 'counted', count }
}

export function settleHomes(tables: StateTables, { member, homes }: SettleHomes): CommandResult {
  if (tables.members.get(member) === undefined) return memberUnknown(member)
  let count = 0
  for (const mark of homes) {
    const home = marked(tables, mark)
    if (home === undefined || home.member !== member || home.isSettled) continue
    const settled = { ...home, isSettled: true }
    tables.homes.put(settled)
    tables.emit({ type: 'home-settled', home: settled })
    count++
  }
  return { type: 'counted', count }
}

export function rehomeHomes(tables: StateTables, { homes: marks, to }: RehomeHomes): CommandResult {
  const target = tables.members.get(to)
  if (target === undefined) return memberUnknown(to)
  // A draining member may still take unassigned roots.
  const isTakenBack = marks.every((mark) => marked(tables, mark)?.member === 0)
  if (target.status === 'draining' && !isTakenBack) return draining(target)
  const rootPaths = new Set(marks.map(({ top: rootPath }) => rootPath))
  const homes: Home[] = []
  for (const mark of marks) {
    const home = marked(tables, mark)
    if (home === undefined || rootPaths.size !== marks.length) return stale(tables, mark)
    const apart = checkColocation(tables, { top: home.top, member: to }, rootPaths)
    if (apart !== undefined) return apart
    homes.push(home)
  }
  for (const home of homes) if (home.member !== 0) moveReplicas(tables, home, target)
  // An unassigned root carries no state, so its new member must start it.
  const moved = homes.map((home) =>
    assignHome(tables, home, { to: target, cause: home.member === 0 ? 'taken' : 'moved' }),
  )
  return { type: 'rehomed', epochs: moved.map(({ epoch }) => epoch) }
}

/**
 * Assigns a root at the next epoch, or unassigns it if `to` is undefined. After a failover the home is unsettled
 * until the new member confirms it.
 */
export function assignHome(
  tables: StateTables,
  home: Home,
  { to, cause }: { to: Member | undefined; cause: HomeCause },
): Home {
  const member = to?.number ?? 0
  const node = to?.name ?? home.node
  const epoch = tables.homes.nextEpoch()
  const given = { ...home, member, node, epoch, isSettled: cause === 'moved' }
  tables.homes.put(given)
  const { top: rootPath } = home
  tables.emit({
    type: 'home-changed',
    top: rootPath,
    from: home.member,
    to: member,
    epoch,
    cause,
    home: given,
  })
  return given
}

export function releaseHome(tables: StateTables, home: Home, cause: 'released' | 'stopped'): void {
  tables.homes.remove(home)
  const set = tables.replicas.replicas(home.top)
  const copiesStopped = tables.formatLevel >= councilLevels.copiesOfStoppedActors
  // A copy that began before this run of the root must not count.
  if (set !== noReplicas && copiesStopped) tables.replicas.put(home.top, { ...set, version: set.version + 1 })
  tables.replicas.rootStopped(home.top, copiesStopped && !isMirrored(home))
  const { top: rootPath, member, epoch } = home
  tables.emit({ type: 'home-changed', top: rootPath, from: member, to: 0, epoch, cause, home })
}

/** A move transfers all records before it commits, so its target is in sync if its source was. */
function moveReplicas(tables: StateTables, home: Home, target: Member): void {
  const { replicas } = tables
  const { inSync } = replicas.replicas(home.top)
  if (!inSync.includes(home.node) || replicas.replicaMember(target.name) === undefined) return
  const kept = isMirrored(home) ? inSync.filter((node) => replicas.journalOf(node)?.isTrusted === true) : []
  tables.setReplicas(home.top, { inSync: [target.name, ...kept] })
}

function claimHome(tables: StateTables, member: Member, claim: Claim): ClaimResult {
  const { homes } = tables
  const { top: rootPath, ticket } = claim
  const taken = homes.get(rootPath)
  if (taken !== undefined) {
    const isSame = taken.member === member.number && taken.ticket === ticket
    return isSame ? { type: 'claimed', epoch: taken.epoch } : { type: 'taken', home: siteOf(taken) }
  }
  const apart = checkColocation(tables, { top: rootPath, member: member.number }, new Set())
  if (apart !== undefined) return apart
  const epoch = homes.lastEpoch + 1
  const home = { ...claim, member: member.number, epoch, since: epoch, isSettled: true, node: member.name }
  const bytes = homes.bytes + homeBytes(home)
  if (homes.count >= homesMax || bytes > homesBytesMax) {
    const why = `${homes.count} of ${homesMax} homes take ${homes.bytes} of ${homesBytesMax} bytes`
    return refused('homes-full', why)
  }
  homes.nextEpoch()
  homes.put(home)
  tables.replicas.rootStarted(rootPath)
  tables.emit({
    type: 'home-changed',
    top: rootPath,
    from: 0,
    to: member.number,
    epoch,
    cause: 'claimed',
    home,
  })
  return { type: 'claimed', epoch }
}

/**
 * Roots with nested paths are colocated, because a child of one could have the other's name.
 * @param along roots that move together with this one
 */
function checkColocation(
  { homes }: StateTables,
  { top: rootPath, member }: { top: string; member: number },
  along: ReadonlySet<string>,
): Refusal | undefined {
  const isApart = (colocated: Home): boolean => colocated.member !== member && !along.has(colocated.top)
  const above = homes.above(rootPath)
  // All ancestors are colocated and move together, so checking the nearest is enough.
  const apart =
    above !== undefined && isApart(above)
      ? above
      : homes.below(rootPath).find((colocated) => isApart(colocated))
  if (apart === undefined) return undefined
  const where = apart.member === 0 ? 'it is unassigned' : `member ${apart.member} has it`
  return refused('place-split', `it shares a path, and so a node, with another root: ${where}`, apart)
}

function stale(tables: StateTables, { top: rootPath, epoch }: HomeMark): Refusal {
  const home = tables.homes.get(rootPath)
  const now = home === undefined ? 'it has no home' : `it has epoch ${home.epoch}`
  return refused('home-stale', `${now}, not epoch ${epoch}, or it is named twice`, home)
}

function marked(tables: StateTables, { top: rootPath, epoch }: HomeMark): Home | undefined {
  const home = tables.homes.get(rootPath)
  return home?.epoch === epoch ? home : undefined
}

function draining({ number, name }: Member): Refusal {
  return refused('member-draining', `"${name}", member ${number}, is draining and takes no new roots`)
}
