// Journey scenario: a durable actor moves under load from a laptop to a relay to a trusted node; the first two crash.
import { avatar } from './avatar.ts'
import { defineScenario } from 'troupe/testing'

export const journey = defineScenario({
  summary: 'A durable actor moves from a laptop to a relay and on; both crash, and no state is lost.',
  nodes: 3,
  kinds: { n2: 'proxy', n3: 'local' },
  isDurable: true,
  acts: ['kill'],
  load: ['avatar.ts'],
  promise: 'ada lives on n1, and has forgotten 0 lessons',

  async play(stage) {
    const { node } = stage
    const ada = await node.spawn(avatar, { name: 'ada', place: { node: 'n3' } })
    let taught = 0
    let forgotten = 0
    let isOver = false
    // An ask that timed out may still be applied, so ada can know more than she has acknowledged, but never less.
    const compare = (lessons: number): void => {
      forgotten += Math.max(0, taught - lessons)
      taught = lessons
    }
    const teaching = (async () => {
      while (!isOver) {
        await ada.ask('learn', taught + 1, { timeoutMs: 500 }).then(compare, () => undefined)
        await stage.wait(5)
      }
    })()
    const taughtMore = (): Promise<void> => {
      const before = taught
      return stage.until('a lesson', () => taught > before)
    }
    await taughtMore()
    await node.move(ada, { node: 'n2' })
    stage.say('ada has left the laptop, and lives on the relay')
    await stage.kill('n3')
    await taughtMore()
    await stage.kill('n2')
    await taughtMore()
    stage.say('ada goes on elsewhere, with all that she knew')
    await node.move(ada, { node: 'n1' })
    isOver = true
    await teaching
    compare(await ada.ask('learn', 0))
    stage.say(`${taught} lessons were taught on the way`)
    const { member } = node.cluster?.facts.home('ada') ?? { member: 0 }
    return `ada lives on ${node.cluster?.facts.member(member)?.name}, and has forgotten ${forgotten} lessons`
  },
})
