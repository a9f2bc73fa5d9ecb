// Limits for application metrics and sensors.
import * as v from 'valibot'
import { finite, flag, object } from '../../shared/schemas.ts'
import { listOf, parseSetting, text } from '../../shared/settings.ts'
import { remedies } from './remedies.ts'
import { isWithin } from './usual-range.ts'
import type { Finding, Remedy } from '../finding.ts'
import type { UsualRange } from './usual-range.ts'

export interface Limits {
  readonly above?: number | undefined
  readonly below?: number | undefined
  /** Also reports values outside the metric's learned range, for as long as they stay there. */
  readonly anomaly?: boolean
  /** An actor whose problems would explain a violation. */
  readonly actor?: string | undefined
  readonly actions?: readonly Remedy[]
}

export interface MetricRule extends Limits {
  /** Without labels, it matches each of the metric's series. A counter is judged by its rate per second. */
  readonly metric: string
}

export interface Sensor extends Limits {
  readonly name: string
  /** Called on the main thread for each sample. */
  read(signal: AbortSignal): number | Promise<number>
}

const ruleSchema = v.pipe(
  object({
    metric: text,
    above: v.optional(finite),
    below: v.optional(finite),
    anomaly: v.nullish(flag, false),
    actor: v.optional(text),
    actions: remedies,
  }),
  v.check(
    ({ above, below, anomaly }) => anomaly || (above ?? below) !== undefined,
    'must have above, below or anomaly',
  ),
)

export function parseRules(value: unknown): MetricRule[] {
  return parseSetting('rules', listOf(ruleSchema), value)
}

export function matchesRule({ metric }: MetricRule, name: string): boolean {
  return name === metric || name.startsWith(`${metric}{`)
}

/** Judges the latest value against the limits, then the recent ones against the learned range. */
export function metricFinding(
  rule: MetricRule,
  node: string,
  name: string,
  latest: number,
  breach: UsualRange['breach'],
): Finding | undefined {
  const limits = { low: rule.below ?? -Infinity, high: rule.above ?? Infinity, value: latest }
  const usual = rule.anomaly === true && isWithin(latest, limits) ? breach : undefined
  const { low, high, value } = usual ?? limits
  if (isWithin(value, { low, high })) return undefined
  const bound = value > high ? `above ${rounded(high)}` : `below ${rounded(low)}`
  return {
    kind: 'metric',
    subject: `${name}@${node}`,
    node,
    severity: 'warning',
    summary: `${name} on ${node} is ${rounded(value)}, ${bound}`,
    value: Math.max(value - high, low - value),
    series: `metric ${name}`,
    usual: usual && { low, high },
    remedies: rule.actions ?? [],
    dependsOn: rule.actor,
  }
}

function rounded(value: number): number {
  return Number(value.toPrecision(6))
}
