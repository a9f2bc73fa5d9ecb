// A revision changes only what its patch names.
import { expect, test } from 'vitest'
import { proposalOf } from '../../../actors/agents/generation/proposal.ts'

test('keeps numbers as they are written, and the comments of unchanged list items', () => {
  const text = `name: report
params: { account: 12345678901234567, code: 007 }
tasks:
  valid:
    check:
      rules:
        - { column: id, min: 0 } # from the contract
`
  const patch = { tasks: { valid: { check: { rules: [{ column: 'id', min: 0 }, { column: 'total' }] } } } }
  const proposal = proposalOf({ text: JSON.stringify({ patch }) }, { base: { text }, tables: [] })
  expect(proposal.text).toBe(`${text}        - column: total\n`)
})
