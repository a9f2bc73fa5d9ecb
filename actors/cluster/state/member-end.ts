// Atomically removes a member and reassigns or releases its roots, leases and shards.
import { isOpen } from './member.ts'
import { hosting } from '../placement/hosting.ts'
import { Spread } from '../placement/spread.ts'
import { decisionsMax } from './decision.ts'
import { giveHome, letGo } from './home-verbs.ts'
import { fatesOf, foundHomes } from './lost-clans.ts'
import { shardOwners } from './entity-setting.ts'
import type { Shard } from './cluster-facts.ts'
import type { Decision, Ended, MemberEnd } from './decision.ts'
import type { Ledger } from './ledger.ts'
import type { Member } from './member.ts'

export function endMember(
  ledger: Ledger,
  member: Member,
  how: { end: MemberEnd; decision: Decision },
): Ended {
  const { roster, homes } = ledger
  const { number, name, peer, uid } = member
  roster.remove(member)
  const fates = fatesOf(homes.of(number), spreadOf(ledger))
  const count = (isSo: (to: number | 'stopped') => boolean): number =>
    fates.filter(({ to }) => isSo(to)).length
  const ended: Ended = {
    number,
    name,
    peer,
    uid,
    end: how.end,
    view: roster.view,
    decision: how.decision,
    rehomed: count((to) => to !== 'stopped' && to !== 0),
    waiting: count((to) => to === 0),
    stopped: count((to) => to === 'stopped'),
  }
  ledger.ended = [...ledger.ended, ended].slice(-decisionsMax)
  ledger.note({ type: 'member-ended', member, end: how.end, view: roster.view, ended })
  for (const { home, to } of fates) {
    if (to === 'stopped') letGo(ledger, home, 'stopped')
    else giveHome(ledger, home, { to: roster.get(to), cause: 'lost' })
  }
  endLeases(ledger, number)
  const heir = member.mirrors.find((one) => roster.get(one)?.status === 'up')
  // The mirror has the records; shards are rebalanced from there.
  if (heir !== undefined) noteShards(ledger, ledger.shards.inherit(number, heir))
  shareAgain(ledger)
  return ended
}

/** Assigns unassigned roots that now have an eligible member. */
export function findHomes(ledger: Ledger): void {
  const { roster, homes } = ledger
  const named = (node: string, definitions: readonly string[]): number | undefined => {
    const member = roster.byName(node)
    if (member?.status !== 'up') return undefined
    return definitions.every((one) => hosting(member.hosts, one) !== 'none') ? member.number : undefined
  }
  const found = foundHomes(homes.of(0), { spread: spreadOf(ledger), named })
  for (const { home, to } of found) giveHome(ledger, home, { to: roster.get(to), cause: 'found' })
}

/** Rebalances shards across eligible members. */
export function shareAgain(ledger: Ledger): void {
  const { roster, shards, settings } = ledger
  const owners = shardOwners(roster.all(), settings.keys())
  const changed = shards.share(owners, (number) => roster.get(number) !== undefined)
  noteShards(ledger, changed)
}

export function noteShards(ledger: Ledger, changed: readonly Shard[]): void {
  for (const { shard, owner, from, epoch } of changed)
    ledger.note({ type: 'shard-changed', shard, from, to: owner, epoch })
}

function endLeases(ledger: Ledger, number: number): void {
  for (const { name, member, epoch } of ledger.leases.values()) {
    if (member !== number) continue
    ledger.leases.delete(name)
    ledger.note({ type: 'lease-changed', name, from: number, to: 0, epoch })
  }
}

/** An allocator over the members eligible for automatic placement. */
function spreadOf({ roster, homes }: Ledger): Spread {
  const open = [...roster.all()].filter(isOpen)
  return new Spread(
    open.map(({ number, hosts, load }) => ({ number, hosts, load, roots: homes.countOf(number) })),
  )
}
