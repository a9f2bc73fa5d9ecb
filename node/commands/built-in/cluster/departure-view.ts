// Serializable view of a member's departure and the decision behind it.
import { dateText } from '../../framework/date-text.ts'
import { explain } from '../../../../runtime/cluster/failure/explain.ts'
import type { ClusterFacts } from '../../../../runtime/cluster/state/cluster-facts.ts'
import type { DecisionFact, Ended, MemberEnd } from '../../../../runtime/cluster/state/decision.ts'

export interface DepartureView {
  readonly node: string
  readonly number: number
  readonly end: MemberEnd
  /** The first view without it. */
  readonly view: number
  readonly at: string
  /** The proposer: a node name, a former member's number, or empty for an operator. */
  readonly by: string
  readonly why: string
  /** Root counts by outcome. */
  readonly rehomed: number
  readonly waiting: number
  readonly stopped: number
  readonly facts: readonly DecisionFact[]
  /** Human-readable explanation; the first line is `why`. */
  readonly lines: readonly string[]
}

export function departureView(facts: ClusterFacts, ended: Ended): DepartureView {
  const { number, name, end, view, decision, rehomed, waiting, stopped } = ended
  return {
    node: name,
    number,
    end,
    view,
    at: dateText(decision.atMs),
    by: decision.by === 0 ? '' : (facts.member(decision.by)?.name ?? `member ${decision.by}`),
    why: decision.why,
    rehomed,
    waiting,
    stopped,
    facts: decision.facts,
    lines: explain(decision),
  }
}
