// Brings the cluster of an earlier release to the state in which this release runs actors, and refuses a mix of releases.
//
// That state is `oldestFormatLevel` or a higher one. A joining node that finds a lower level asks the connected members
// for their releases. If one is older, the node gives up. Otherwise all nodes have been stopped, and it takes the next
// of these steps:
//
// 1. Below level 3, it joins again. Only a join migrates that state, and only once no member of 0.1.0 is listed.
// 2. It fences off the nodes of 0.2.0, and gives the cluster the secret of its ids.
// 3. It raises the level, so that no release before 0.9.0 can join. This comes last, because nodes then run actors.
//
// Each step is idempotent, so several nodes may take it at once, and any may crash between two steps.
import { Fault } from '../../../runtime/faults/fault.ts'
import { fenceFor, joinedLevelMax } from '../../../runtime/cluster/state/cluster-version.ts'
import { isTrusted } from '../../../runtime/cluster/state/member.ts'
import { idSecretKey } from '../../../runtime/durable/keys/id-secret.ts'
import {
  newestFormatLevel,
  oldestFormatLevel,
  upgradeNotice,
} from '../../../runtime/contracts/format-level.ts'
import { expired, within } from '../../../runtime/time/timeout.ts'
import { formatLevelCall } from '../consensus/council-calls.ts'
import type { Clock } from '../../../runtime/contracts/clock.ts'
import type { ClusterFacts } from '../../../runtime/cluster/state/cluster-facts.ts'
import type { Member } from '../../../runtime/cluster/state/member.ts'
import type { IdSecret } from '../../../runtime/durable/keys/id-secret.ts'
import type { CouncilClient } from '../consensus/council-client.ts'
import type { PeerCalls } from '../peer-calls/peer-calls.ts'

const answerMs = 1_000
const wayForward =
  'Run Troupe 0.9.0 and finalize it, or back up, stop all nodes, and start them all with this release. See docs/operations/upgrade-troupe.md.'

export interface UpgradedCluster {
  readonly councilClient: CouncilClient
  readonly member: number
  talk(member: number): { readonly line: { readonly isAttached: boolean } } | undefined
  readonly calls: PeerCalls
  warn(message: string): void
}

/** `wait`: check again, since this or another node has made progress or may yet · `refuse`: an older release runs. */
export type UpgradeStep =
  | { readonly action: 'wait' | 'rejoin' }
  | { readonly action: 'refuse'; readonly fault: Fault }

/** Why this release must not run actors in the cluster as it is. */
export function upgradeProblem(facts: ClusterFacts): Fault | undefined {
  if (facts.formatLevel >= oldestFormatLevel) return undefined
  return new Fault('member-outdated', `Cannot host actors: ${stateOf(facts)}`, { hint: wayForward })
}

/** Call while `upgradeProblem` finds one, once every member that hosts actors is connected or removed. Never rejects. */
export async function advanceUpgrade(
  cluster: UpgradedCluster,
  clock: Clock,
  idSecret: IdSecret,
): Promise<UpgradeStep> {
  const { facts } = cluster.councilClient
  const { lastMember } = facts
  const self = facts.member(cluster.member)
  // An untrusted node may neither ask nor propose, so it waits for a trusted one.
  if (self === undefined || !isTrusted(self)) return { action: 'wait' }
  const members = [...facts.members()]
  // After a full stop, the state still lists the old processes, which have no connection.
  const peers = members.filter((one) => one !== self && cluster.talk(one.number)?.line.isAttached === true)
  const levels = await Promise.all(
    peers.map((peer) => within(clock, { ms: answerMs }, levelOf(cluster, peer))),
  )
  const older = peers.find((_, index) => isOlder(levels[index]))
  if (older !== undefined) return { action: 'refuse', fault: mixRefused(older, facts) }
  if (levels.some((level) => level === expired || level === undefined)) return { action: 'wait' }
  if (facts.formatLevel < joinedLevelMax) {
    const isListed = members.some((one) => one !== self && one.supportedLevel < joinedLevelMax)
    return { action: isListed ? 'wait' : 'rejoin' }
  }
  // The council refuses the raise if a node has joined meanwhile, and the next step then asks that node too.
  await raise(cluster, members, lastMember, idSecret).catch(() => undefined)
  return { action: 'wait' }
}

/** The newest format level of a member's release. Undefined if the member does not answer. */
export async function levelOf(cluster: UpgradedCluster, { number }: Member): Promise<number | undefined> {
  try {
    return await cluster.calls.ask(number, formatLevelCall, null)
  } catch (error) {
    return Fault.is(error) && error.code === 'call-unknown' ? joinedLevelMax : undefined
  }
}

function isOlder(level: unknown): boolean {
  return typeof level === 'number' && level < newestFormatLevel
}

async function raise(
  cluster: UpgradedCluster,
  members: readonly Member[],
  lastMember: number,
  idSecret: IdSecret,
): Promise<void> {
  const { proposals } = cluster.councilClient
  for (const member of members)
    if (member.supportedLevel <= joinedLevelMax) await proposals.order(fenceFor(member, oldestFormatLevel))
  if (cluster.councilClient.facts.setting(idSecretKey) === undefined)
    await proposals.order({ type: 'set', key: idSecretKey, value: idSecret })
  await proposals.order({ type: 'finalize', level: oldestFormatLevel, lastMember })
  cluster.warn(upgradeNotice)
}

function mixRefused({ name }: Member, facts: ClusterFacts): Fault {
  return new Fault(
    'member-outdated',
    `Cannot run beside the node "${name}": it runs an earlier release of Troupe, and ${stateOf(facts)}`,
    { hint: wayForward },
  )
}

function stateOf({ formatLevel }: ClusterFacts): string {
  return `the cluster is at format level ${formatLevel} instead of ${oldestFormatLevel}`
}
