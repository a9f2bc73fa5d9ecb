// Workflow scenario: nodes are killed while orders are charged, and again while they are shipped or refunded.
import { defineScenario } from 'troupe/testing'
import { order, tally } from './shop.ts'

const count = 30
const price = 10
const withinMs = 90_000

export const workflow = defineScenario({
  summary: 'Nodes are killed during order workflows; each order is shipped once or fully refunded.',
  nodes: 3,
  isDurable: true,
  acts: ['kill'],
  load: ['shop.ts'],
  promise: '20 orders completed and 10 compensated: 20 reserved, 200 charged, 20 shipped',

  async play(stage) {
    const { node } = stage
    node.entities(tally)
    const runs = Array.from({ length: count }, (_, index) => node.entity(order, `o${index}`))
    const total = (name: string): Promise<number> => node.entity(tally, name).ask('total')
    // `start`, and signals with an id, are safe to repeat.
    const send = (what: string, asks: () => Promise<unknown>[]): Promise<void> =>
      stage.until(what, async () => (await Promise.all(asks())).length === count, withinMs)

    await send('all orders have started', () => runs.map((run) => run.ask('start', price)))
    stage.say(`${count} orders have started`)
    await stage.kill('n2')
    // Only the totals are read, so the interrupted runs must resume without a message.
    await stage.until(
      'all orders are charged',
      async () => (await total('charged')) >= count * price,
      withinMs,
    )
    stage.say(`${await total('charged')} is charged`)
    await stage.start('n2')
    await stage.wait(3_000)

    await send('all orders are reviewed', () =>
      runs.map((run, index) => run.ask('signal', { name: 'review', id: 'review', payload: index % 3 !== 0 })),
    )
    stage.say('every third order is rejected')
    await stage.kill('n3')
    await stage.start('n3')
    let summary = ''
    const haveEnded = async (): Promise<boolean> => {
      const statuses = await Promise.all(runs.map((run) => run.ask('status')))
      const completed = statuses.filter(({ status }) => status === 'completed').length
      const compensated = statuses.filter(
        ({ status, fault }) => status === 'failed' && fault?.code === 'order-rejected',
      ).length
      const totals = await Promise.all(
        ['reserved', 'charged', 'shipped'].map(async (name) => `${await total(name)} ${name}`),
      )
      summary = `${completed} orders completed and ${compensated} compensated: ${totals.join(', ')}`
      return completed + compensated === count
    }
    await stage.until('all orders have ended', haveEnded, withinMs)
    return summary
  },
})
