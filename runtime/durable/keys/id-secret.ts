// The secret from which a service derives the ids that must be the same in every attempt of a message.
// A node without a cluster keeps it in its journal's `identity.json`, and a cluster as a setting.
import { secretId } from '../../messaging/outgoing-call.ts'
import type { Random } from '../../contracts/random.ts'

/** `SINCE_MS RANDOM`. A timer that was due earlier may have run without the secret. */
export type IdSecret = string

/** The council never changes this setting once it has a value. */
export const idSecretKey = 'troupe.id-secret'

export function newIdSecret(random: Random, sinceMs: number): IdSecret {
  return `${Math.floor(sinceMs)} ${secretId(random.fork('id secret'))}`
}

export function predates(dueMs: number, secret: IdSecret): boolean {
  return dueMs < Number.parseInt(secret, 10)
}
