// Converts a failure-detector decision into the removal record stored by the council.
import { decisionFactsMax } from '../../../runtime/cluster/state/decision.ts'
import { explained } from '../../../runtime/cluster/failure/explain.ts'
import { reasonBytesMax } from '../../../runtime/cluster/state/field-schemas.ts'
import type { Decision, DecisionFact } from '../../../runtime/cluster/state/decision.ts'
import type { FailureDecision } from '../../../runtime/cluster/failure/decision.ts'

/** Lists the readable facts first, then all inputs flattened by name, up to the limit. */
export function decisionOf(failure: FailureDecision): Decision {
  const { why, atMs, by, facts } = explained(failure)
  const all = [...facts, ...factsOf('', failure)].slice(0, decisionFactsMax)
  return { why, atMs, by, facts: all.map(({ name, value }) => ({ name, value: truncated(value) })) }
}

/** Truncates values, because a removal rejected for its size would leave a dead member in the cluster. */
function truncated(value: number | string): number | string {
  if (typeof value === 'number') return Number.isFinite(value) ? rounded(value) : String(value)
  return value.length <= reasonBytesMax ? value : `${value.slice(0, reasonBytesMax - 4)} ...`
}

function factsOf(name: string, value: unknown): DecisionFact[] {
  if (typeof value === 'number' || typeof value === 'string') return [{ name, value }]
  if (typeof value === 'boolean') return [{ name, value: value ? 'yes' : 'no' }]
  if (typeof value !== 'object' || value === null) return []
  return Object.entries(value).flatMap(([key, one]) => factsOf(name === '' ? key : `${name}.${key}`, one))
}

/** Rounds to one decimal, or to two significant digits below 1 so that a drift of 0.01 stays visible. */
function rounded(value: number): number {
  return Math.abs(value) < 1 ? Number(value.toPrecision(2)) : Math.round(value * 10) / 10
}
