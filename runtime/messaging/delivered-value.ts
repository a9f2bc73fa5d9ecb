// Gives a receiver in the sender's thread what a receiver in another thread would get.
import { Fault } from '../faults/fault.ts'
import type { Host } from '../cell/cell.ts'

export type SendVerb = 'tell' | 'ask' | 'offer' | 'stream' | 'forward'

/** Completes "Cannot …". */
export function describeSend(verb: SendVerb, path: string, name: string): string {
  if (verb === 'ask') return `ask "${path}" for "${name}"`
  if (verb === 'stream') return `stream "${name}" from "${path}"`
  return verb === 'forward' ? `forward "${name}" to "${path}"` : `${verb} "${path}" "${name}"`
}

/** Returns the value itself without `deliversCopies`. @throws {Fault} those of `NodeServices.roundTrip` */
export function asDelivered(
  host: Host,
  attempt: string,
  value: unknown,
  transfer?: readonly ArrayBuffer[],
): unknown {
  const { services } = host
  if (services === undefined) return value
  return services.roundTrip(value, attempt, transfer)
}

/** A reply or a stream's item in strict mode. The original stays unfrozen, because it may be a part of the state. */
export function strictReply(host: Host, attempt: string, reply: unknown): unknown {
  checkEncodable(host, attempt, reply)
  return asDelivered(host, attempt, reply)
}

/** @throws {Fault} `payload-unencodable` */
export function checkEncodable(host: Host, attempt: string, payload: unknown): void {
  const problem = host.findPayloadProblem(payload)
  if (problem === undefined) return
  throw new Fault('payload-unencodable', `Cannot ${attempt}: ${problem.path} is ${problem.what}`, {
    hint: 'Send plain data, Map, Set, Date, bytes, refs or Faults; functions and class instances cannot be serialized.',
  })
}
