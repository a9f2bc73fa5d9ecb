// Signed, retried requests to the governance actors. Operators and untrusted nodes cannot forge them.
import { Fault } from 'troupe'
import { clusterKey, retryUnavailable } from 'troupe/identity'
import type { Node, Self } from 'troupe'
import type { Signed } from 'troupe/identity'

export type Host = Node | Pick<Self, 'ref' | 'lookup' | 'entity'>

/** `T` is the type of the signed body. */
export type Request<T> = Signed & { readonly body?: T }

/** The signature covers the recipient, so a traced request is not valid for another proposal. */
export function sign<T>(host: Host, to: { readonly path: string }, message: string, body: T): Request<T> {
  let text: string
  try {
    text = JSON.stringify({ path: to.path, body })
  } catch (error) {
    throw new Fault('proposal-invalid', `Cannot serialize the request: ${(error as Error).message}`, {
      hint: 'Pass JSON values only.',
    })
  }
  return clusterKey(host).sign(`governance ${message}`, text)
}

/** @throws {Fault} `message-forbidden` */
export function verify<T>(self: Pick<Self, 'ref' | 'path'>, message: string, request: Request<T>): T {
  const { path, body } = JSON.parse(clusterKey(self).verify(`governance ${message}`, request)) as {
    path: string
    body: T
  }
  if (path === self.path) return body
  throw new Fault('message-forbidden', `Cannot accept "${message}": it was signed for another actor`, {
    hint: 'Use the governance commands.',
  })
}

/** Whether governance refused the request, in which case a retry would get the same answer. */
export function isRefusal(error: unknown): error is Fault {
  return (
    Fault.is(error) && /^(proposal|ballot|voter|contract|message-policy)-|^message-denied$/.test(error.code)
  )
}

export async function retry<T>(request: () => Promise<T>, signal?: AbortSignal): Promise<T> {
  const result = await retryUnavailable(async () => {
    try {
      return { value: await request() }
    } catch (error) {
      if (isRefusal(error)) return error
      throw error
    }
  }, signal)
  if (Fault.is(result)) throw result
  return result.value
}
