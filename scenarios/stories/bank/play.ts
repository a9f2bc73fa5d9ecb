// Bank scenario: transfers run across three nodes, each node is killed once, and the total balance is preserved.
import { defineScenario } from 'troupe/testing'
import { purse, startBalance } from './purse.ts'

const count = 12
const transfersEach = 120
const whole = count * startBalance

export const bank = defineScenario({
  summary: 'Nodes are killed during money transfers; their purses fail over and no money is lost.',
  nodes: 3,
  isDurable: true,
  acts: ['kill'],
  load: ['purse.ts'],
  promise: `12 purses hold ${whole} of ${whole}`,

  async play(stage) {
    const { node, nodes } = stage
    const purses = await Promise.all(
      Array.from({ length: count }, (_, i) =>
        node.spawn(purse, { name: `purses/p${i}`, place: { node: nodes[i % nodes.length] ?? '' } }),
      ),
    )
    const sum = async (): Promise<number> => {
      const balances = await Promise.all(
        purses.map((ref) => ref.ask('balance', undefined, { timeoutMs: 500 })),
      )
      return balances.reduce((all, balance) => all + balance, 0)
    }
    for (const [round, name] of nodes.entries()) {
      for (let transfer = 0; transfer < transfersEach; transfer++) {
        const to = purses[(transfer * 7 + round + 1) % count]
        if (to !== undefined) purses[transfer % count]?.tell('give', { to, amount: 1 + (transfer % 50) })
      }
      await purses[round]?.ask('balance')
      await stage.kill(name)
      await stage.until('all money has arrived', async () => (await sum()) === whole)
      stage.say(`all purses answer again, and hold ${await sum()}`)
      await stage.start(name)
    }
    return `${purses.length} purses hold ${await sum()} of ${whole}`
  },
})
