// A program loads the runtime within a store of its own AsyncLocalStorage, which takes a process of its own.
import { execFileSync } from 'node:child_process'
import type { Run } from './support.ts'

const program = `
import { AsyncLocalStorage } from 'node:async_hooks'
const storage = new AsyncLocalStorage()
const { defineActor, startNode } = await storage.run('at load', () => import(process.argv[1]))
const on = { now: () => storage.getStore(), later: async () => (await 0, storage.getStore()) }
await using node = await startNode({ threads: 0 })
const reader = await node.spawn(defineActor('reader', { on }))
for (const name in on) console.log(await storage.run('of the caller', () => reader.ask(name)))`

export function contexts({ observe }: Run) {
  const args = ['--input-type=module', '--eval', program, import.meta.resolve('troupe')]
  observe('the stores that handlers see', execFileSync(process.execPath, args, { encoding: 'utf8' }))
}
