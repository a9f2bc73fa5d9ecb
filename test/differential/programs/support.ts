// What the generated programs share. They run in a temporary working directory.
import { mkdtempSync } from 'node:fs'
import { resolve } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { defineApp, Fault, startService } from 'troupe'
import { connect } from 'troupe/client'

export interface Run {
  readonly random: () => number
  readonly rounds: number
  /** The name describes the input, and must not depend on a result. */
  observe(this: void, name: string, value: unknown): void
}

/** Detects hangs only. */
export const patient = { timeoutMs: 60_000 }

export const newFolder = () => mkdtempSync(resolve('data-'))
export const below = (random: () => number, bound: number) => Math.floor(random() * bound)

/** A service in which a token is the user's id, and which hides bugs as `troupe serve` does. */
export async function serve(spec: object) {
  const app = defineApp({
    name: 'sample',
    auth: () => ({ authenticate: (id) => ({ id, kind: 'user', roles: [] }) }),
    ...spec,
  })
  const cleanup = new AsyncDisposableStack()
  const http = { listen: '127.0.0.1:0', showsBugs: false }
  const data = newFolder()
  const { node, url } = cleanup.use(await startService({ apps: [app], threads: 0, data, http }))
  const [ada, bo] = ['ada', 'bo'].map((token) =>
    cleanup.use(connect(url, { token, connectTimeoutMs: 60_000 })),
  )
  async function post(path: string, input: object) {
    const headers = { authorization: 'Bearer ada', 'content-type': 'application/json' }
    const response = await fetch(`${url}/api/v1/${path}`, {
      method: 'POST',
      headers,
      body: JSON.stringify(input),
    })
    return { status: response.status, body: await response.json() }
  }
  return { node, data, ada, bo, post, [Symbol.asyncDispose]: () => cleanup.disposeAsync() }
}

export async function until(isDone: () => boolean): Promise<void> {
  while (!isDone()) await sleep(2)
}

export function outcomeOf(work: Promise<unknown>): Promise<unknown> {
  return work.catch((error) => (Fault.is(error) ? { fault: error.code } : Promise.reject(error)))
}

export async function firstValueOf(watch): Promise<unknown> {
  await until(() => ['live', 'failed'].includes(watch.state.status))
  const { value, error } = watch.state
  watch.close()
  return error === undefined ? value : { fault: error.code }
}
