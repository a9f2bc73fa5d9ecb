// Rules that allow or deny messages between nodes.
import * as v from 'valibot'
import { choice, list, object } from '../shared/schemas.ts'
import { plainNames, read } from './voting/input.ts'
import { wildcardMatcher } from './wildcard.ts'
import type { Schema } from '../shared/schemas.ts'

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

// A deny rule with a misspelt pattern would allow everything without notice.
const ruleSchema = object({
  effect: choice(effects),
  identity: patterns((identity) => /^(spiffe:\/\/|\*)/.test(identity), 'must begin with spiffe:// or *'),
  kind: patterns((kind) => nodeKinds.some(wildcardMatcher([kind])), `must be one of ${nodeKinds.join(', ')}`),
  path: patterns((path) => !path.startsWith('/'), 'must not begin with /'),
  message: v.optional(plainNames(messagePatternsMax)),
})
const policySchema = object({ default: choice(effects), rules: list(ruleSchema, messageRulesMax) })

export function parseMessagePolicy(value: unknown): MessagePolicy {
  return read('message-policy', policySchema, value) as MessagePolicy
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

/** Only a rule opens an actor to untrusted nodes. `default: allow` does not, because every cluster begins with it. */
export function opens({ effect, rule }: MessageDecision): boolean {
  return effect === 'allow' && rule !== 'default'
}

/** Without these messages, nobody could log in, vote or receive a corrected policy. */
function isEssential({ kind, path, message }: MessageFacts): boolean {
  if (kind === 'initial' || kind === 'trusted') return isSystemPath(path)
  return path === registryPath && message === 'poll'
}

function patterns(
  isValid: (pattern: string) => boolean,
  problem: string,
): v.OptionalSchema<Schema<string[]>, undefined> {
  return v.optional(v.pipe(plainNames(messagePatternsMax), v.everyItem(isValid, problem)))
}
