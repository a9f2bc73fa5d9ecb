// Lets callbacks use an expired self on the given thread, then throws an unrelated error.
import { setTimeout } from 'node:timers/promises'
import { startNode } from '../../../index.ts'
import { leaky, worker } from './actors.ts'

const thread = Number(process.argv[2])
const load = [new URL('actors.ts', import.meta.url).href]
const node = await startNode({ threads: thread, threadStallMs: 60_000, load })
const place = thread === 0 ? 'main' : { thread }
const neighbour = await node.spawn(worker, { place })
await neighbour.ask('add', 41)
const ref = await node.spawn(leaky, { place })
ref.tell('leakAndCrash')
for (let tries = 0; tries < 1_000 && !(await ref.ask('isDone')); tries++) await setTimeout(20)
process.stdout.write(`neighbour has ${await neighbour.ask('add', 0)}\n`)
setImmediate(() => {
  throw new Error('unrelated bug')
})
