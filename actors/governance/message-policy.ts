// Rules that allow or deny messages between nodes.
import { Input } from './voting/input.ts'
import { wildcardMatcher } from './wildcard.ts'

/** The most rules in a message policy. */
const messageRulesMax = 200
/** The most patterns in one field of a message rule. */
const messagePatternsMax = 32
const effects = ['allow', 'deny'] as const
const fields = ['identity', 'kind', 'path', 'message'] as const
export const nodeKinds = ['initial', 'trusted', 'local', 'proxy'] as const
export const registryPath = 'governance/registry'

type Effect = (typeof effects)[number]
type Field = (typeof fields)[number]
export type MessageFacts = Readonly<Record<Field, string>>

/** Every given field must match one of its patterns. */
export interface MessageRule extends Partial<Record<Field, readonly string[]>> {
  readonly effect: Effect
}

/** The first matching rule decides. */
export interface MessagePolicy {
  readonly default: Effect
  readonly rules: readonly MessageRule[]
}

export interface MessageDecision {
  readonly effect: Effect
  /** Numbered from 1. */
  readonly rule: number | 'default' | 'built-in'
}

const isSystemPath = wildcardMatcher([
  registryPath,
  'governance-proposal/*',
  'governance-voter/*',
  'identity/store',
  'ledger/log',
  'ledger-tile/*',
])

export function parseMessagePolicy(value: unknown): MessagePolicy {
  const input = new Input('message-policy', value, ['default', 'rules'])
  return {
    default: input.choice('default', effects),
    rules: input.list('rules', messageRulesMax).map(parseRule),
  }
}

export function compileMessagePolicy(policy: MessagePolicy): (facts: MessageFacts) => MessageDecision {
  const rules = policy.rules.map((rule, index) => ({
    decision: { effect: rule.effect, rule: index + 1 },
    tests: fields.flatMap((field) =>
      rule[field] === undefined ? [] : { field, test: wildcardMatcher(rule[field]) },
    ),
  }))
  return (facts) => {
    if (isEssential(facts)) return { effect: 'allow', rule: 'built-in' }
    const found = rules.find(({ tests }) => tests.every(({ field, test }) => test(facts[field])))
    return found?.decision ?? { effect: policy.default, rule: 'default' }
  }
}

/** Without these messages, nobody could log in, vote or receive a corrected policy. */
function isEssential({ kind, path, message }: MessageFacts): boolean {
  if (kind === 'initial' || kind === 'trusted') return isSystemPath(path)
  return path === registryPath && message === 'poll'
}

function parseRule(value: unknown): MessageRule {
  const input = new Input('message-policy', value, ['effect', ...fields])
  const rule: MessageRule = { effect: input.choice('effect', effects) }
  for (const field of fields) if (input.has(field)) rule[field] = input.names(field, messagePatternsMax)
  // A deny rule with a misspelt pattern would allow everything without notice.
  if (rule.kind?.some((kind) => !nodeKinds.some(wildcardMatcher([kind]))) === true)
    throw input.invalid(`"kind" must be one of ${nodeKinds.join(', ')}`)
  if (rule.identity?.some((identity) => !/^(spiffe:\/\/|\*)/.test(identity)) === true)
    throw input.invalid('"identity" must begin with spiffe:// or *')
  if (rule.path?.some((path) => path.startsWith('/')) === true)
    throw input.invalid('"path" must not begin with /')
  return rule
}
