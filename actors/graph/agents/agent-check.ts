// Validates what an agent declares, and the arguments of its calls.
import { Fault } from 'troupe'
import { Validator } from '../validation.ts'

export const check: Validator = new Validator(
  (problem) =>
    new Fault('graph-agent-invalid', `Invalid agent: ${problem}`, {
      hint: 'See docs/apps/graph/graph-agents.md.',
    }),
)
