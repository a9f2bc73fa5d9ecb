// The keys that sign tokens and encrypt secrets. Until its first rotation, each is the cluster key's.
import { randomBytes } from 'node:crypto'
import { ClusterKey } from './cluster-key.ts'
import type { KeyRecord, Records } from './records.ts'

export function newKey(records: Records, purpose: KeyRecord['purpose'], nowMs: number): KeyRecord {
  const secret = randomBytes(32).toString('base64url')
  // The newest key is the current one, even if the clocks of two nodes differ.
  const createdAt = Math.max(nowMs, (currentKey(records, purpose)?.createdAt ?? 0) + 1)
  return { id: new ClusterKey(secret).id, purpose, secret, createdAt }
}

export function keysOf({ keys }: Records, purpose: KeyRecord['purpose']): KeyRecord[] {
  return [...keys.values()]
    .filter((key) => key.purpose === purpose)
    .toSorted((a, b) => a.createdAt - b.createdAt)
}

export function currentKey(records: Records, purpose: KeyRecord['purpose']): KeyRecord | undefined {
  return keysOf(records, purpose).at(-1)
}

/** The id of an account, which must never repeat. */
export function newOpaqueId(): string {
  return `u-${randomBytes(12).toString('hex')}`
}
