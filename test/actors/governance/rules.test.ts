// The voting rules and the matching of message policies.
import fc from 'fast-check'
import { expect, test } from 'vitest'
import { compileMessagePolicy, parseMessagePolicy } from '../../../actors/governance/message-policy.ts'
import { applyRule } from '../../../actors/governance/voting/tally.ts'
import { wildcardMatcher } from '../../../actors/governance/wildcard.ts'

test.each([
  ['majority', 4, 2, 2, 'rejected'],
  ['majority', 4, 2, 0, 'rejected'],
  ['majority', 4, 3, 0, 'passed'],
  ['majority', 4, 1, 0, 'expired'],
  ['two-thirds', 3, 2, 1, 'passed'],
  ['two-thirds', 99, 66, 0, 'passed'],
  ['two-thirds', 100, 66, 0, 'rejected'],
  ['two-thirds', 100, 67, 33, 'passed'],
  ['quadratic', 4, 1, 1, 'rejected'],
  ['quadratic', 4, 2, 1, 'passed'],
])('%s of %i voters with %i yes and %i no ends as %s', (rule, eligible, yes, no, status) => {
  expect(applyRule({ rule, quorumPercent: 50 }, { eligible, yes, no, cast: yes + no }, true).status).toBe(
    status,
  )
})

test('closes early only if later ballots cannot change whether the proposal passes', () => {
  const subjects = fc.record({
    rule: fc.constantFrom('majority', 'two-thirds', 'quadratic'),
    quorumPercent: fc.nat(100),
  })
  const electorates = fc.array(fc.constantFrom('yes', 'no', 'abstain', undefined), { minLength: 1 })
  const property = fc.property(subjects, electorates, (subject, choices) => {
    const tally = { eligible: choices.length, cast: 0, yes: 0, no: 0, abstain: 0 }
    const early = []
    for (const choice of choices.filter(Boolean)) {
      tally[choice] += 1
      tally.cast += 1
      early.push(applyRule(subject, tally, false).status)
    }
    const { status } = applyRule(subject, tally, true)
    expect(status).not.toBe('open')
    expect(early).not.toContain(status === 'passed' ? 'rejected' : 'passed')
  })
  fc.assert(property, { seed: 1, numRuns: 1_000 })
})

test('matches wildcards as a regular expression would', () => {
  const texts = fc.string({ unit: fc.constantFrom('a', '/', '*'), maxLength: 6 })
  const property = fc.property(texts, texts, (pattern, text) => {
    expect(wildcardMatcher([pattern])(text)).toBe(new RegExp(`^${pattern.replaceAll('*', '.*')}$`).test(text))
  })
  fc.assert(property, { seed: 1, numRuns: 1_000 })
})

test('applies the first matching message rule, and keeps governance reachable', () => {
  const rules = [
    { effect: 'deny', identity: '*/peer1' },
    { effect: 'allow', kind: 'local', path: 'bank/*', message: ['balance'] },
  ]
  const decide = compileMessagePolicy(parseMessagePolicy({ default: 'deny', rules }))
  const base = { identity: 'spiffe://c/local/peer2', kind: 'local', path: 'bank/a/b', message: 'balance' }
  const cases = [
    {},
    { identity: 'spiffe://c/local/peer1' },
    { message: 'pay' },
    { path: 'ledger/log' },
    { kind: 'trusted', path: 'ledger/log' },
  ]
  expect(cases.map((facts) => decide({ ...base, ...facts }).rule)).toEqual([
    2,
    1,
    'default',
    'default',
    'built-in',
  ])
})

test.each([
  { kind: 'locl' },
  { paths: 'a' },
  { path: '/a' },
  { path: null },
  { identity: 'n1' },
  { message: [] },
])('refuses the message rule %j', (rule) => {
  expect(() => parseMessagePolicy({ default: 'allow', rules: [{ effect: 'deny', ...rule }] })).toThrow(
    'Invalid message policy',
  )
})
