// Starts the packet filter's process and sends it requests.
import { fork } from 'node:child_process'
import type { Counters, FilterBackend, FilterEntry } from './packet-filter.ts'

export type FilterResponse = { readonly counters: readonly Counters[] } | { readonly error: string }

const entry = new URL(`./filter-entry${import.meta.url.endsWith('.ts') ? '.ts' : '.js'}`, import.meta.url)

export function startFilterProcess(device: string): FilterBackend {
  const child = fork(entry, [device], {
    // Under `node --watch`, this variable would make Node.js send messages of its own between the responses.
    env: { ...process.env, WATCH_REPORT_DEPENDENCIES: undefined },
    execArgv: ['--no-warnings'],
    stdio: ['ignore', 'ignore', 'ignore', 'ipc'],
  })
  /** The process responds in order. */
  const pending: ((response: FilterResponse) => void)[] = []
  const ended = new Promise<FilterResponse>((resolve) => {
    child.on('error', ({ message }) => resolve({ error: `its process failed: ${message}` }))
    child.on('exit', (code, signal) => resolve({ error: `its process ended with ${signal ?? code}` }))
  })
  child.on('message', (response: FilterResponse) => pending.shift()?.(response))
  return {
    ended: ended.then(() => undefined),
    async sync(entries: readonly FilterEntry[]) {
      const responded = new Promise<FilterResponse>((resolve) => pending.push(resolve))
      child.send(entries)
      const response = await Promise.race([responded, ended])
      if ('error' in response) throw new Error(response.error)
      return response.counters
    },
    async close() {
      child.kill('SIGKILL')
      await ended
    },
  }
}
