// Prepares and reads the requests to the governance actors.
import { Fault } from 'troupe'
import type { Node, Self } from 'troupe'

export type Host = Node | Pick<Self, 'ref' | 'lookup' | 'entity'>

/** Proposals are signed and stored as JSON, so every node must see the same value. @throws {Fault} `proposal-invalid` */
export function asJson<T>(request: T): T {
  try {
    return JSON.parse(JSON.stringify(request)) as T
  } catch (error) {
    throw new Fault('proposal-invalid', `Cannot serialize the request: ${(error as Error).message}`, {
      hint: 'Pass JSON values only.',
    })
  }
}

/** Whether governance refused the request, in which case a retry would get the same answer. */
export function isRefusal(error: unknown): error is Fault {
  return (
    Fault.is(error) && /^(proposal|ballot|voter|contract|message-policy)-|^message-denied$/.test(error.code)
  )
}
