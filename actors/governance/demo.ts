// Adds two policy voters and proposals to the demo. The policies disagree on most proposals, so the visitor decides.
import type { DemoContext } from 'troupe'

export const config = {
  voters: [
    { name: 'admin' },
    {
      name: 'budget-policy',
      policy:
        "function vote({ data }) {\n  return data?.monthlyCost > 500 ? { choice: 'no', reason: 'Over 500 a month' } : 'yes'\n}",
    },
    {
      name: 'safety-policy',
      policy:
        "function vote({ data }) {\n  return data?.isReversible ? 'yes' : { choice: 'abstain', reason: 'A person should decide' }\n}",
    },
  ],
}

export async function seed({ call }: DemoContext): Promise<void> {
  await call('contract set', {
    name: 'no-objections',
    kind: ['message-policy.set'],
    source:
      "function check({ tally }) {\n  if (tally.cast < tally.eligible) return 'everyone must vote'\n  return tally.no === 0 || 'a voter objected'\n}",
  })
  await call('proposal create', {
    title: 'Keep metrics for 90 days',
    payload: { monthlyCost: 40, isReversible: true },
  })
  await call('proposal create', {
    title: 'Add a second region',
    rule: 'quadratic',
    payload: { monthlyCost: 2_400 },
  })
  await call('message-policy set', {
    propose: true,
    policy: JSON.stringify({
      default: 'allow',
      rules: [{ effect: 'deny', kind: ['local', 'proxy'], message: ['$stop', '$kill'] }],
    }),
  })
}
