// Decides whether this node is too far from the voters for its lease, which they renew in an embedded cluster.
import { isTooFarToLead, leaseMsMax, leaseNeededMs } from '../../../runtime/cluster/failure/timing.ts'
import { leaseMsOf } from '../../../runtime/cluster/state/member.ts'
import type { CouncilClient } from '../consensus/council-client.ts'
import type { MonitorDriver } from './monitor-driver.ts'

/** The advised lease has room for jitter. */
const adviceMargin = 1.5

export interface LinkContext {
  readonly member: number
  readonly councilClient: CouncilClient
  readonly monitorDriver: MonitorDriver | undefined
}

export interface SlowLink {
  readonly roundTripMs: number
  readonly leaseMs: number
}

export function slowLinkOf({ member, councilClient, monitorDriver }: LinkContext): SlowLink | undefined {
  const roundTripMs = monitorDriver?.failureMonitor.quorumRoundTripMs
  if (roundTripMs === undefined || !councilClient.isOpen) return undefined
  const { council, facts } = councilClient
  const own = facts.member(member)
  if (own === undefined || council.storeLease !== undefined) return undefined
  // Every member's lease depends on the leader's links.
  const leaseMs = Math.min(...Array.from(council.role === 'leader' ? facts.members() : [own], leaseMsOf))
  return isTooFarToLead(roundTripMs, leaseMs) ? { roundTripMs, leaseMs } : undefined
}

export function describeSlowLink({ roundTripMs }: SlowLink): {
  readonly message: string
  readonly hint: string
} {
  const advisedMs = Math.min(leaseMsMax, adviceMargin * leaseNeededMs(roundTripMs, roundTripMs))
  return {
    message: `a round trip to the other nodes takes ${roundTripMs} ms`,
    hint: `Check its network. If that delay is normal, start all nodes with --lease ${Math.ceil(advisedMs / 1_000)}s, which delays a failover by as much.`,
  }
}
