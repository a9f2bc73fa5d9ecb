// An agent that both 0.2.0 and this release can run. A call with `hangs` never returns.
import { defineApp } from 'troupe'
import { defineAgent } from 'troupe/agents'

const send = {
  description: 'Send money.',
  needsApproval: true,
  parameters: { type: 'object' },
  run: ({ hangs }) => (hangs ? new Promise(() => {}) : 'Sent'),
}
// The context holds about 60 short turns, so that a test reaches the digest and the archive.
const support = defineAgent('support', {
  model: 'm',
  instructions: 'Help.',
  tools: { send },
  contextLengthMax: 3_000,
})

export const app = defineApp({ name: 'shop', requires: ['gateway'], entities: [support] })
