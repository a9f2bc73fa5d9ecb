// Records of why members ended, with the evidence at the time.

/** Removals of members whose reasons the council keeps. The oldest goes first. */
export const decisionsMax = 128
/** Facts that the council keeps about one removal: a few for each observer. */
export const decisionFactsMax = 128

/** One piece of evidence. */
export interface DecisionFact {
  /** Its source or topic, such as `vote of b` or `silence`. */
  readonly name: string
  readonly value: number | string
}

/** The proposer's reasons for ending a member. */
export interface Decision {
  /** One human-readable line without a full stop. */
  readonly why: string
  /** The proposer's wall clock, in Unix milliseconds. */
  readonly atMs: number
  /** The number of the member that proposed it; 0 if an operator did. */
  readonly by: number
  readonly facts: readonly DecisionFact[]
}

/** `superseded`: the node restarted, or another process has its keys. */
export type MemberEnd = 'removed' | 'left' | 'superseded' | 'revoked'

/** The end of a member, kept for `why`. */
export interface Ended {
  readonly number: number
  readonly name: string
  readonly peer: string
  readonly uid: string
  readonly end: MemberEnd
  /** The first view without it. */
  readonly view: number
  readonly decision: Decision
  /** Root counts by outcome. */
  readonly rehomed: number
  readonly waiting: number
  readonly stopped: number
  /** The cluster does not miss a visitor. */
  readonly isVisitor?: boolean | undefined
}

/**
 * Whether a member's lease may outlast its membership. A removed member's lease has expired, and a leaving member
 * stops its actors first. A superseded or revoked member may keep running until its last lease expires.
 */
export function mayOutlast(end: MemberEnd): boolean {
  return end !== 'left' && end !== 'removed'
}
