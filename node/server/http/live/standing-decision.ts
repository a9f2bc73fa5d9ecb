// Remembers a decision of access in which no code has taken part, for a connection that would ask for it again and again.
import { rulesFor } from '../../../apps/access-decision.ts'
import type { ClientAttempt } from '../../../apps/access-decision.ts'
import type { Rule } from '../../../apps/access-rules.ts'
import type { AppNode } from '../../../apps/app-node.ts'
import type { Caller } from '../../../commands/framework/access.ts'

export interface StandingDecision {
  readonly rule: Rule
  /** Of all apps. Rules are only ever added. */
  readonly ruleCount: number
}

/**
 * Undefined if the same attempt could get another decision: several rules offer it, or its rule has `allows`, or it
 * depends on a signal's name or on a tenant's members.
 * @param allowing what `decide` has just returned
 */
export function standingOf(
  node: AppNode,
  attempt: ClientAttempt,
  allowing: readonly Rule[],
): StandingDecision | undefined {
  const [rule] = allowing
  const isFixed =
    rule !== undefined &&
    rule.allows === undefined &&
    attempt.message?.name !== 'signal' &&
    node.runtime.host.tenancy?.tenantAt(attempt.path) === undefined &&
    !node.apps.isStopped &&
    rulesFor(node, attempt).length === 1
  return isFixed ? { rule, ruleCount: node.apps.rules.length } : undefined
}

/** Whether `decide` would allow the attempt again through the same rule. The login is not its concern. */
export function stillStands(node: AppNode, caller: Caller, { rule, ruleCount }: StandingDecision): boolean {
  const { access, rules, isStopped } = node.apps
  return (
    (access.provider?.authorize === undefined || rule.role === 'public') &&
    !node.isHoldingWork &&
    !isStopped &&
    rules.length === ruleCount &&
    access.hasRole(caller, rule.role)
  )
}
