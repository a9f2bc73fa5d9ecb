// Rolling restart scenario: each node restarts in turn while its actors are under load.
import { account } from '../hello/account.ts'
import { counter } from '../hello/counter.ts'
import { defineScenario } from 'troupe/testing'

const count = 6

/** Each `tell` adds one to the result of `ask`. */
interface Talk {
  tell(): void
  ask(): Promise<number>
}

export const rolling = defineScenario({
  summary: 'Every node restarts under load; no actor or state is lost and no ask fails.',
  nodes: 3,
  isDurable: true,
  acts: ['stop'],
  load: ['../hello/account.ts', '../hello/counter.ts'],
  promise: '3 nodes restarted, 0 asks failed, 0 messages lost',

  async play(stage) {
    const { node, nodes } = stage
    const numbers = Array.from({ length: count }, (_, i) => i)
    const at = (i: number): { place: { node: string } } => ({
      place: { node: nodes[i % nodes.length] ?? '' },
    })
    const counters = await Promise.all(numbers.map((i) => node.spawn(counter, { name: `c${i}`, ...at(i) })))
    const accounts = await Promise.all(numbers.map((i) => node.spawn(account, { name: `a${i}`, ...at(i) })))
    accounts.push(...numbers.map((i) => node.entity(account, `entity${i}`)))

    let isOver = false
    let asked = 0
    let failed = 0
    const talk = async ({ tell, ask }: Talk): Promise<number> => {
      let told = 0
      for (; !isOver; asked++) {
        tell()
        told++
        await ask().catch(() => failed++)
        await stage.wait(5)
      }
      return told - (await ask())
    }
    const talks = [
      ...counters.map((one) => ({ tell: () => one.tell('increment'), ask: () => one.ask('value') })),
      ...accounts.map((one) => ({ tell: () => one.tell('deposit', 1), ask: () => one.ask('balance') })),
    ].map(talk)
    for (const name of nodes) {
      await stage.stop(name)
      await stage.start(name)
    }
    isOver = true
    const lost = (await Promise.all(talks)).reduce((sum, one) => sum + one, 0)
    stage.say(`${asked} asks were answered meanwhile`)
    return `${nodes.length} nodes restarted, ${failed} asks failed, ${lost} messages lost`
  },
})
