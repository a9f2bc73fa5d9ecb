// Derives the keys of the asks and transactions that a command or a workflow's step sends without one.
import { contextErrand, contextOwner } from '../../context.ts'
import { taskName } from '../../messaging/call-message.ts'
import { digestOf } from './digest.ts'
import type { NextKey } from '../../context.ts'
import type { Envelope } from '../../messaging/envelope.ts'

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

/** Undefined unless the running code is a command whose call has a key, or a step. */
export function contextKeys(cause: Envelope | undefined): NextKey | undefined {
  if (cause === undefined) return contextErrand()?.nextKey
  return cause.name === taskName ? contextOwner()?.nextKey : undefined
}
