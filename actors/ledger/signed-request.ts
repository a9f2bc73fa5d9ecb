// Authenticates messages to the ledger's actors, which operators and untrusted nodes could otherwise send.
import { clusterKey } from 'troupe/identity'
import type { Self } from 'troupe'
import type { ClusterKey, Signed } from 'troupe/identity'

/** Saves reading the key file for each message. */
const keys = new WeakMap<object, ClusterKey>()

/** Returns the request's text, or throws `message-forbidden`. */
export function openRequest(self: Pick<Self, 'ref'>, message: string, signed: Signed): string {
  const key = keys.get(self) ?? clusterKey(self)
  keys.delete(self)
  const text = key.verify(`ledger ${message}`, signed)
  keys.set(self, key)
  return text
}

export function signRequest(key: ClusterKey, message: string, text: string): Signed {
  return key.sign(`ledger ${message}`, text)
}
