// Intervals and thresholds for failure detection and leases.

/** Heartbeat interval. */
export const beatEveryMs = 200
/** Interval of health checks, and the resolution of stall measurement. */
export const tickEveryMs = 100
/** Sample window of the phi estimator. */
export const windowBeatsMax = 100
/** Floor on the standard deviation, so that the first delay on a steady network raises no suspicion. */
export const deviationMsMin = 50
/** Acceptable heartbeat pause beyond the mean interval. */
export const pauseMsDefault = 300
/** Phi threshold for suspicion. */
export const phiDefault = 8
/** Cap on the extra pause allowed for a peer's self-reported lag. */
export const toleratedLagMsMax = 1_000
/** Grace period for a new member. */
export const joinGraceMs = 5_000
/** Grace period for a member that becomes a heartbeat peer after a view change. */
export const newPeerGraceMs = 1_000
/** Helpers per indirect probe. */
export const probeHelpersMax = 3
/** Probe interval during a suspicion. */
export const probeEveryMs = 500
/** How long a probe result stays valid. */
export const probeFreshMs = 1_200
/** How long a report stays valid at the leader. */
export const reportFreshMs = 700
/** Silence after which a link counts as failed. No member is removed for a shorter silence. */
export const silenceMsMin = 1_800
/** Silence before a removal. A paused member has frozen long before, and keeps its actors if it resumes in time. */
export const expulsionSilenceMs = 3_500
/** The same if its address refuses connections: the process is gone. */
export const goneMsMin = 300
/** How long a broken link between two otherwise reachable members is tolerated. */
export const linkBrokenMsMax = 10_000
/** A node with a longer recent stall neither counts as an observer nor decides removals. */
export const stallMsMax = 250
/** How long such a stall is remembered. */
export const stallKeptMs = 1_000
/** Suspicions cleared within this window count as flaps. */
export const flapKeptMs = 60_000
/** Extra silence tolerated per flap. */
export const flapExtraMs = 500
/** Flaps that count at most. */
export const flapsMax = 3
/** A member may act this long after it sent the last heartbeat that the leader acknowledged. */
export const leaseMsDefault = 1_200
/** The longest lease that a node may configure. */
export const leaseMsMax = 60_000
/** Tolerated relative clock drift; quartz drifts by less than 0.001. */
export const driftMax = 0.01
/** Added to a lease before its holder may be removed. */
export const leaseMarginMs = 50

/** What a renewal takes besides the network: the wait for a heartbeat, for the leader's next round, and for its poll. */
const renewalOverheadMs = beatEveryMs + 250

/** The shortest lease that never lapses: a heartbeat travels to the leader, which then needs a round of its quorum. */
export function leaseNeededMs(memberRoundTripMs: number, leaderRoundTripMs: number): number {
  return memberRoundTripMs + leaderRoundTripMs + renewalOverheadMs
}

/** Whether a leader that is this far from the others would let their leases lapse. */
export function isTooFarToLead(roundTripMs: number, leaseMs: number): boolean {
  return leaseNeededMs(roundTripMs, roundTripMs) > leaseMs
}

/** The leader must count with at least the holder's `leaseMs`. */
export interface LeaseTiming {
  readonly leaseMs: number
  /** From 0; see `driftMax`. */
  readonly drift: number
  readonly marginMs: number
}

export const leaseTimingDefault: LeaseTiming = {
  leaseMs: leaseMsDefault,
  drift: driftMax,
  marginMs: leaseMarginMs,
}

/** How long after a beat was received its sender may still act, on the receiver's clock. */
export function leaseBoundMs(timing: LeaseTiming): number {
  // The holder's clock may run slow and the leader's fast: each is within the drift of true time.
  return (timing.leaseMs * (1 + timing.drift)) / (1 - timing.drift) + timing.marginMs
}
