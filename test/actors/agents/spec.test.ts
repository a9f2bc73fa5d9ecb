// A wrong option of an agent is refused, because ignoring it would remove an approval or a limit.
import { expect, test } from 'vitest'
import { defineAgent } from 'troupe/agents'

const refund = { description: 'Refund.', run: () => 'refunded' }

test.each<any>([
  [
    { tools: { refund: { ...refund, requiresApproval: true } } },
    'tools.refund.requiresApproval is not one of',
  ],
  [{ tools: { refund: { ...refund, needsApproval: 'yes' } } }, 'tools.refund.needsApproval must be'],
  [{ mcp: [{ url: 'http://127.0.0.1:1', tools: ['a'], approval: ['a'] }] }, 'mcp[0].approval is not one of'],
  [{ mcp: [{ url: 'http://127.0.0.1:1', tools: ['a'], needsApproval: true }] }, 'must be a list of names'],
  [{ maxSteps: 1 }, 'maxSteps is not one of'],
  [{ stepsMax: NaN }, 'stepsMax must be a number'],
  [{ spendUsdMax: '1' }, 'spendUsdMax must be a number'],
])('%o', (options, problem) => {
  expect(() => defineAgent('checked', { instructions: 'Help.', ...options })).toThrow(problem)
})

test('a limit may be lifted, and a tool may be an instance of a class', () => {
  class Counter {
    description = 'Count.'
    calls = 0
    run = () => ++this.calls
  }
  const spec = { instructions: 'Help.', spendUsdMax: Infinity, tools: { count: new Counter() } }
  expect(defineAgent('unlimited', spec).name).toBe('unlimited')
})
