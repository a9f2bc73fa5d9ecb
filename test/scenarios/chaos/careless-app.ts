// An app whose test must fail: one timer has a bug, and one request goes to an origin that no service answers.
import { defineApp, defineEntity, Fault } from 'troupe'

const alarm = defineEntity('alarm', {
  state: () => ({}),
  on: {
    arm: (self) => void self.after(10, 'ring', undefined, { durable: true }),
    ring: () => undefined.volume,
    refuse() {
      throw new Fault('alarm-off', 'The alarm is off')
    },
    call: async () => (await fetch(process.env['UNANSWERED_URL'])).status,
  },
})

export const app = defineApp({
  name: 'alarms',
  entities: [alarm],
  access: { alarm: { role: 'user', messages: ['arm', 'call'] } },
})

export const test = {
  workload: ({ as }) =>
    Promise.all(
      ['arm', 'call'].map((name) => as('ada').entity('alarm', name).ask(name, undefined, { retry: true })),
    ),
  check: ({ node }) => node.entity(alarm, 'arm').ask('refuse'),
}
