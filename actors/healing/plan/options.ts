// Lists the actions that apply to a finding and ranks them by past success, cost and risk.
import { errorText } from '../../shared/values.ts'
import { failureAliases, isUnder } from '../finding.ts'
import type { Config } from '../config.ts'
import type { Action, Suggestion } from '../execute/action.ts'
import type { Analysis, Finding } from '../finding.ts'
import type { Option } from '../incident.ts'
import type { AttemptRecord } from '../knowledge/store.ts'

export interface Catalogue {
  readonly config: Config
  readonly actions: ReadonlyMap<string, Action>
  action(name: string): Action
  warn(what: string, reason: string): void
}

const costWeight = 0.3
const highRiskPenalty = 0.3

/** Best first. A faulty action or rule is logged and does not hide the others. */
export function rankOptions(
  catalogue: Catalogue,
  finding: Finding,
  analysis: Analysis,
  history: readonly AttemptRecord[],
): Option[] {
  const options = new Map<string, Option>()
  const offer = (name: string, suggest: (action: Action) => Suggestion | undefined): void => {
    try {
      const action = catalogue.action(name)
      const suggestion = suggest(action)
      if (suggestion === undefined) return
      const risk =
        suggestion.declaration === undefined
          ? (suggestion.risk ?? (action.isDestructive === true ? 'high' : action.risk))
          : 'high'
      const option = optionOf(
        catalogue.config,
        action,
        { ...suggestion, risk },
        successRate(name, finding, history),
      )
      options.set(option.title, option)
    } catch (error) {
      catalogue.warn(`Cannot plan the action "${name}"`, errorText(error))
    }
  }
  for (const { action, args = {}, declaration } of finding.remedies ?? [])
    offer(action, () => ({ args, declaration }))
  const aliases =
    finding.kind === 'service-errors' ? Array.from(failureAliases, (kind) => ({ ...finding, kind })) : []
  if (finding.kind !== 'untrusted-report')
    for (const name of catalogue.actions.keys())
      offer(name, (action) =>
        [finding, ...aliases]
          .values()
          .map((one) => action.suggest?.(one, analysis))
          .find(Boolean),
      )
  return [...options.values()].toSorted((a, b) => b.score - a.score)
}

/** @throws {Fault} `setting-invalid` */
export function optionOf(
  config: Config,
  action: Action,
  suggestion: Suggestion,
  success: number = 0.5,
): Option {
  const { name, cost = 0.3 } = action
  // Options are compared with stored ones, so they take their JSON form at once.
  const json = JSON.stringify(action.parse?.(suggestion.args) ?? suggestion.args)
  const args = JSON.parse(json) as Option['args']
  const { actor } = args
  const isProtected =
    typeof actor === 'string' && config.protect.some((path) => isUnder(actor, path) || isUnder(path, actor))
  const risk =
    isProtected || name === 'set-budget' ? 'high' : (config.risk[name] ?? suggestion.risk ?? action.risk)
  const title = action.describe?.(args) ?? (json === '{}' ? name : `${name} ${json}`)
  const score = success - costWeight * cost - (risk === 'high' ? highRiskPenalty : 0)
  const declaration = isProtected || name in config.risk ? undefined : suggestion.declaration
  return { action: name, args, title: title.slice(0, 200), risk, declaration, cost, success, score }
}

/** Laplace's estimate over the last 20 outcomes for the kind. Other subjects count a quarter, and harm counts double. */
function successRate(
  action: string,
  { kind, subject, actor }: Finding,
  history: readonly AttemptRecord[],
): number {
  const judged = history.filter(
    (record) =>
      record.action === action &&
      record.kind === kind &&
      ![undefined, 'rejected', 'cancelled'].includes(record.outcome),
  )
  let [successes, total] = [1, 2]
  for (const record of judged.slice(-20)) {
    const isSimilar =
      record.subject === subject || (actor !== undefined && record.definition === actor.definition)
    const weight = (isSimilar ? 1 : 0.25) * (record.outcome === 'harmful' ? 2 : 1)
    total += weight
    if (record.outcome === 'succeeded') successes += weight
  }
  return successes / total
}
