// An app for cluster tests: an account to protect, and a command that records its start and then waits.
import { once } from 'node:events'
import { appendFileSync } from 'node:fs'
import { defineActor, defineApp, defineCommand, param } from 'troupe'

export const account = defineActor('account', {
  state: () => ({ balance: 100 }),
  on: {
    withdraw: (self) => --self.state.balance,
    balance: (self) => self.state.balance,
    async *statement() {
      yield* [1, 2, 3]
    },
  },
})

export const app = defineApp({
  name: 'bank',
  requires: ['governance'],
  perNode: { account },
  commands: [
    defineCommand({
      name: 'bank migrate',
      summary: 'Record a run.',
      role: 'admin',
      parameters: { file: param.text('where to record it'), hang: param.flag('never finish') },
      async run({ file, hang }, { node, signal }) {
        appendFileSync(file, `${node.name}\n`)
        if (hang) await once(signal, 'abort')
      },
    }),
  ],
})
