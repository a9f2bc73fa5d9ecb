// Tells entities that steps no longer need their keys. Runs commit together, so their releases share one message, and
// with it one write, for each entity. They wait only for one turn, because a busy entity soon archives its keys for good.
import type { Ref } from '../../../../runtime/definitions/actor.ts'
import { localRef } from '../../../../runtime/messaging/ref.ts'
import { releaseName } from '../../../../runtime/protocol/system-messages.ts'

/** By thread and by receiver. */
const batches = new WeakMap<object, Map<string, object[]>>()

export function sendRelease(receiver: Ref, release: object): void {
  const ref = localRef(receiver)
  const { host, path } = ref
  const open = batches.get(host) ?? new Map<string, object[]>()
  batches.set(host, open)
  const batch = open.get(path) ?? []
  batch.push(release)
  if (open.has(path)) return
  open.set(path, batch)
  host.clock.later(() => flushReleases(receiver))
}

/** Call before a step's ask, which could make the entity archive the previous step's key, or keep it past `forget`. */
export function flushReleases(receiver: Ref): void {
  const ref = localRef(receiver)
  const open = batches.get(ref.host)
  const batch = open?.get(ref.path)
  if (batch === undefined) return
  open?.delete(ref.path)
  ref.tellFrom(undefined, releaseName, batch)
}
