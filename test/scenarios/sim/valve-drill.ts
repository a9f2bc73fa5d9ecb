// A scenario whose actor opens a real connection.
import { connect } from 'node:net'
import { defineActor } from 'troupe'
import { defineScenario } from 'troupe/testing'

export const valve = { port: 0 }

export const link = defineActor('link', {
  on: { open: () => void connect(valve.port, '127.0.0.1').on('error', () => {}) },
})

export const drill = defineScenario({
  summary: 'A valve opens.',
  promise: 'done',
  async play({ node }) {
    await (await node.spawn(link)).ask('open')
    return 'done'
  },
})
