// Supervision tour: a rest-for-one supervisor over a source, a filter and a sink.
import { defineActor, defineSupervisor } from 'troupe'
import { defineScenario } from 'troupe/testing'
import type { Node } from 'troupe'

export const pipe = defineActor('tour-pipe', {
  state: () => ({ handled: 0 }),
  on: {
    work: (self) => ++self.state.handled,
    isNew: (self) => self.state.handled === 0,
    fail() {
      throw new Error('told to fail')
    },
  },
})

/** Restarting a child also restarts the children started after it. */
export const line = defineSupervisor('tour-line', {
  strategy: 'rest-for-one',
  intensity: 3,
  periodMs: 10_000,
  children: ['source', 'filter', 'sink'].map((name) => ({ name, actor: pipe })),
})

export const tour = defineScenario({
  summary: 'A supervisor restarts a failed child and its dependents until it reaches its restart limit.',
  promise: 'the fourth failure within ten seconds is too many: the line ends as failed',

  async play(stage) {
    const { node } = stage
    const supervisor = await node.spawn(line, { name: 'line', restart: 'temporary' })
    const ended = new Promise<string>((resolve) => supervisor.watch(({ cause }) => resolve(cause)))
    const pipes = ['source', 'filter', 'sink']
    for (const [at, name] of pipes.entries()) {
      for (const each of pipes) await node.find(`line/${each}`)?.ask('work')
      node.find(`line/${name}`)?.tell('fail')
      const anew = pipes.slice(at)
      await stage.until(`${anew.join(', ')} begin anew`, async () => await areNew(node, anew))
      stage.say(`${name} has failed: ${anew.join(', ')} began anew`)
    }
    node.find('line/source')?.tell('fail')
    return `the fourth failure within ten seconds is too many: the line ends as ${await ended}`
  },
})

async function areNew(node: Node, names: readonly string[]): Promise<boolean> {
  for (const name of names) if ((await node.find(`line/${name}`)?.ask('isNew')) !== true) return false
  return true
}
