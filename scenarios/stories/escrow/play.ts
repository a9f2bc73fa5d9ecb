// Runs an app's own test while each node in turn is killed.
import { defineScenario } from 'troupe/testing'

export const escrow = defineScenario({
  summary: 'Payments pass through escrow, in workflows and transactions, while nodes are killed.',
  nodes: 2,
  app: './app-test.ts',
  acts: ['kill'],
  promise: 'every balance matches the completed payments',
  async play(stage) {
    await stage.testApp(async () => {
      for (const name of stage.nodes) {
        await stage.wait(4_000)
        await stage.kill(name)
        await stage.wait(2_000)
        await stage.start(name)
      }
    })
    return 'every balance matches the completed payments'
  },
})
