// Async handlers use each method of an AsyncLocalStorage of their own.
import { AsyncLocalStorage, AsyncResource } from 'node:async_hooks'
import { setImmediate as nextTurn } from 'node:timers/promises'
import { defineActor, startNode } from 'troupe'
import { patient } from './support.ts'
import type { Run } from './support.ts'

const storage = new AsyncLocalStorage({ defaultValue: 'default' })
const store = () => storage.getStore()

const uses = {
  nothing: () => nextTurn().then(store),
  run: () => storage.run('inner', () => nextTurn().then(store)),
  enterWith() {
    storage.enterWith('entered')
    return nextTurn().then(store)
  },
  exit: () => storage.run('inner', () => storage.exit(store)),
  snapshot: () => storage.run('inner', AsyncLocalStorage.snapshot(), store),
  bind: () => storage.run('inner', AsyncResource.bind(store)),
  disable() {
    new AsyncLocalStorage().disable()
    return store()
  },
}

export async function stores({ observe }: Run) {
  await using node = await startNode({ threads: 0 })
  const user = await node.spawn(defineActor('user', { on: { use: async (_, name) => await uses[name]() } }))
  for (const name of [...Object.keys(uses), 'nothing'])
    observe(name, await storage.run('of the caller', () => user.ask('use', name, patient)))
}
