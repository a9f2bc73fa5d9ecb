// Selects the mirrors that replicate a member's journal.
import { isOpen, keepsJournal, isTrusted } from '../state/member.ts'
import { domainKinds, domainOf } from './failure-domains.ts'
import { textHash } from './text-hash.ts'
import type { Member } from '../state/member.ts'
import type { Redundancy } from '../state/replicas/redundancy.ts'

/** Trusted members, with or without a journal, needed for mirroring: two nodes cannot fail over. */
export const mirroredFrom = 3

export type MirrorMember = Pick<
  Member,
  'number' | 'name' | 'kind' | 'status' | 'labels' | 'hosts' | 'mirrors'
>

export interface MirrorRequest {
  /** The primary. */
  readonly of: MirrorMember
  /** Desired number of mirrors. */
  readonly count: number
  /** Members whose replication lags. */
  readonly late: ReadonlySet<number>
  /** The names of its mirrors while placement is held. They have its shards, so they come before substitutes. */
  readonly held?: readonly string[] | undefined
  /** Whether a member may replace a healthy mirror that serves more members than it does. Default: none may. */
  readonly mayRelieve?: (member: number) => boolean
  /** Set once the cluster has been large enough. Under a floor, a draining member is better than no mirror. */
  readonly redundancy?: Redundancy | undefined
}

/**
 * Spreads the copies over the members' zones, and then over their hosts. Within that rule:
 * keeps healthy mirrors, since a new one needs a full copy. Replacements preferably host the same definitions and
 * mirror the fewest members. Rendezvous hashing by name (Thaler and Ravishankar) breaks ties, so a restarted node
 * reuses its replicas.
 * @returns none until the cluster is first large enough; then as many as available, up to `count`
 */
export function nextMirrors(
  members: readonly MirrorMember[],
  { of, count, late, held = [], mayRelieve, redundancy }: MirrorRequest,
): readonly number[] {
  const others = members.filter((one) => one.number !== of.number && isOpen(one))
  const isLargeEnough = redundancy !== undefined || of.mirrors.length > 0 || others.length + 1 >= mirroredFrom
  if (count === 0 || !isLargeEnough) return []
  // A node without a journal would never acknowledge.
  const fit = others.filter(keepsJournal)
  if (redundancy === 'floor' && fit.every(({ number }) => late.has(number)))
    fit.push(
      ...members.filter(
        (one) => one.number !== of.number && one.status === 'draining' && isTrusted(one) && keepsJournal(one),
      ),
    )
  const ranked = fit.toSorted((a, b) => costOf(a) - costOf(b) || rendezvousHash(b) - rendezvousHash(a))
  const returned = fit.filter(({ name }) => held.includes(name)).map(({ number }) => number)
  const relieved = relievedMirror()
  const kept = [...new Set([...returned, ...of.mirrors])].filter(
    (number) => fit.some((one) => one.number === number) && !late.has(number) && number !== relieved,
  )
  const added = ranked.map(({ number }) => number).filter((number) => !kept.includes(number))
  const candidates = [...kept, ...added]
  const timely = candidates.flatMap((number) =>
    fit.filter((one) => one.number === number && !late.has(number)),
  )
  const chosen = new Set(new Set([...inNewDomains(of, timely, count), ...candidates]).values().take(count))
  return candidates.filter((number) => chosen.has(number))

  function costOf({ number, hosts }: MirrorMember): number {
    if (late.has(number)) return Infinity
    const lacksDefinitions = of.hosts.some((definition) => !hosts.includes(definition))
    return othersMirroredBy(number).length + (lacksDefinitions ? members.length : 0)
  }

  function othersMirroredBy(mirror: number): MirrorMember[] {
    return members.filter((one) => one.number !== of.number && one.mirrors.includes(mirror))
  }

  /** Of the members that could move from one mirror to the spare one, only the oldest does, or they would all go to and fro. */
  function relievedMirror(): number | undefined {
    const spare = ranked.find(({ number }) => !of.mirrors.includes(number))
    if (spare === undefined || mayRelieve?.(spare.number) !== true) return undefined
    return of.mirrors.find((mirror) => {
      const sharers = othersMirroredBy(mirror)
      const movable = sharers.filter((one) => one !== spare && !one.mirrors.includes(spare.number))
      return costOf(spare) < sharers.length && movable.every(({ number }) => number > of.number)
    })
  }

  function rendezvousHash({ name }: MirrorMember): number {
    return textHash(`${of.name} ${name}`)
  }
}

/** Up to `count` candidates that each add a zone or a host to those that hold a copy. */
function inNewDomains(primary: MirrorMember, candidates: readonly MirrorMember[], count: number): number[] {
  const holders = [primary]
  for (const kind of domainKinds) {
    for (const candidate of candidates) {
      const domain = domainOf(candidate, kind)
      // A missing host label is no reason to copy its data elsewhere.
      const isNew =
        domain === undefined ? kind === 'host' : holders.every((one) => domainOf(one, kind) !== domain)
      if (isNew && holders.length <= count && !holders.includes(candidate)) holders.push(candidate)
    }
  }
  return holders.slice(1).map(({ number }) => number)
}
