// Entities that count, wait, block their thread and end it, behind tokens that can be revoked.
import { existsSync, writeFileSync } from 'node:fs'
import { setTimeout as sleep } from 'node:timers/promises'
import { defineActor, defineApp, defineCommand, param } from 'troupe'
import { anything } from '../../../support/schemas.ts'

function block(file: string) {
  writeFileSync(`${file}.begun`, '')
  while (!existsSync(file)) Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 20)
  return 'unblocked'
}

export const tally = defineActor('tally', {
  state: () => ({ count: 0 }),
  accepts: { echo: anything },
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
    block: (_, file: string) => block(file),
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

/** Its first start fails for good, so it cools down. */
export const broken = defineActor('broken', {
  state() {
    throw new Error('no state')
  },
  on: { add: () => 0 },
})

/** Has room for one message, which waits while the first one is handled. */
export const narrow = defineActor('narrow', {
  mailbox: { messagesMax: 1 },
  on: { hold: (_, file: string) => wait(file) },
})

export const lossy = defineActor('lossy', {
  mailbox: { messagesMax: 1, overflow: 'drop-oldest' },
  on: { hold: (_, file: string) => wait(file) },
})

async function wait(file: string) {
  writeFileSync(`${file}.begun`, '')
  while (!existsSync(file)) await sleep(20)
}

const revoked = new Set<string>()

export const app = defineApp({
  name: 'tallies',
  entities: [tally, broken, narrow, lossy],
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
