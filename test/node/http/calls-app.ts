// Entities that count, wait, block their thread and end it, behind tokens that can be revoked.
import { existsSync, writeFileSync } from 'node:fs'
import { setTimeout as sleep } from 'node:timers/promises'
import { defineActor, defineApp, defineCommand, param } from 'troupe'

export const tally = defineActor('tally', {
  state: () => ({ count: 0 }),
  on: {
    add: (self) => ++self.state.count,
    addToState(self) {
      self.state.count++
      return { state: self.state }
    },
    error: () => new Error('as a value'),
    count: (self) => self.state.count,
    echo: (_, value: unknown) => value,
    /** Both say that they have begun, and go on until the file exists. */
    block(_, file: string) {
      writeFileSync(`${file}.begun`, '')
      while (!existsSync(file)) Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 20)
      return 'unblocked'
    },
    async wait(self, file: string) {
      writeFileSync(`${file}.begun`, '')
      while (!existsSync(file) && !self.signal.aborted) await sleep(20)
      writeFileSync(`${file}.ended`, '')
      return 'waited'
    },
    exit() {
      process.exit(1)
    },
  },
})

const revoked = new Set<string>()

export const app = defineApp({
  name: 'tallies',
  entities: [tally],
  expose: [{ path: 'tally/*', messages: ['add', 'count', 'echo'], role: 'user' }],
  auth: () => ({
    authenticate: async (token) =>
      token.startsWith('user-') && !revoked.has(token) ? { id: token, roles: [], kind: 'user' } : undefined,
  }),
  commands: [
    defineCommand({
      name: 'tallies revoke',
      summary: 'Revoke a token.',
      role: 'admin',
      risk: 'low',
      parameters: { token: param.text('the token') },
      run: ({ token }) => revoked.add(token).size,
    }),
  ],
})
