// Many requests are in flight at once.
import { defineCommand, defineEntity } from 'troupe'
import { below, outcomeOf, patient, serve } from './support.ts'
import type { Run } from './support.ts'

export async function bursts({ random, rounds, observe }: Run) {
  const counter = defineEntity('counter', {
    state: () => ({ sum: 0 }),
    on: { add: ({ state }, amount: number) => (state.sum += amount) },
  })
  // The wait stands for computation, and takes as long on any machine.
  const run = () => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 25)
  await using service = await serve({
    entities: [counter],
    commands: [defineCommand({ name: 'render', summary: 'Keep the thread busy.', role: 'user', run })],
    access: { counter: { role: 'user', messages: ['add'] } },
  })
  const add = () =>
    service.bo.entity('counter', `c${below(random, 4)}`).ask('add', below(random, 100), patient)
  for (let round = 0; round < Math.min(rounds, 5); round++)
    observe('asks on one socket', await Promise.all(Array.from({ length: 200 }, () => outcomeOf(add()))))

  let calls = 320
  const outcomes = new Set()
  async function work() {
    while (calls-- > 0)
      outcomes.add(
        await service.ada.call('render', {}, patient).then(
          () => 'done',
          ({ code }) => code,
        ),
      )
  }
  await Promise.all(Array.from({ length: 220 }, work))
  observe('a batch that keeps the thread busy for seconds', [...outcomes].toSorted())
}
