// Derives the keys of the asks and transactions that a command or a workflow's step sends without one.
import { digestOf } from './digest.ts'
import type { NextKey } from '../../cell/context.ts'

/** For one attempt. Each receiver and message has its own count, so parallel asks may leave in any order. */
export function derivedKeys(key: string): NextKey {
  let counts: Map<string, number> | undefined
  return (path, name) => {
    const call = `${path} ${name}`
    const count = ((counts ??= new Map<string, number>()).get(call) ?? 0) + 1
    counts.set(call, count)
    return digestOf(`${key} ${call} ${count}`)
  }
}
