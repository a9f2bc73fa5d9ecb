// Turns a value that is read repeatedly into a stream of one snapshot and then deltas.
import { setTimeout as sleep } from 'node:timers/promises'
import { changesBetween } from './delta.ts'
import type { Change } from './delta.ts'

export const feedIntervalMs = 1_000
/** The longest pause between two updates of an inspector page. */
const feedPauseMsMax = 3_000

/** A page has up to two feeds, which together should take under 3 % of a thread. */
const pauseFactor = 80

/** Reads only when the subscriber pulls, and less often while reading is slow, to leave a busy node its time. */
export async function* feed(read: () => Promise<object>, signal: AbortSignal): AsyncGenerator<Change[]> {
  let last: object | undefined
  while (!signal.aborted) {
    const startMs = performance.now()
    const value = await read()
    const pauseMs = Math.min(
      feedPauseMsMax,
      Math.max(feedIntervalMs, pauseFactor * (performance.now() - startMs)),
    )
    const changes = changesBetween(last, value)
    last = value
    if (changes.length > 0) yield changes
    await sleep(pauseMs, undefined, { signal }).catch(() => undefined)
  }
}

/** Lets all viewers share a reading for just under one interval. */
export function shared<T>(read: () => Promise<T>): () => Promise<T> {
  let reading: Promise<T> | undefined
  let expiresMs = 0
  return () => {
    if (reading === undefined || performance.now() >= expiresMs) {
      expiresMs = Infinity
      reading = read().finally(() => (expiresMs = performance.now() + 0.9 * feedIntervalMs))
    }
    return reading
  }
}
