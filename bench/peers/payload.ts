// The payloads of a job.
import { payloads } from '../threads/payload.ts'
import type { Job } from './job.ts'

/** `mixed` has, per 100 messages, 40 of 16 B, 50 of 100 B and 10 of 1 KiB. */
export function payloadFactory(name: Job['payload']): (index: number) => unknown {
  if (name !== 'mixed') return payloads[name].make
  return (index) => {
    const digit = index % 10
    return payloads[digit === 0 ? '1k' : digit % 2 === 0 ? '16' : '100'].make(index)
  }
}
