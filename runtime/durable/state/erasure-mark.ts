// Remembers that an entity was erased. Its next record replaces the tombstone, and `import` must still know then.
// The mark is stored among those of senders, so that it outlasts snapshots, moves and `forget`.
import { commitOf } from './replay.ts'
import type { CommitCause } from '../../contracts/commit.ts'
import type { DeliveryState } from '../delivery-state.ts'
import type { Durability, Staged } from '../durable-context.ts'

/** No actor has this path. Its number is the time of the erasure. */
export const erasureMark = '$erased'
/** Tells an erasure's tombstone from that of `forget`. */
export const erasureCause: CommitCause = ['(erase)', null]

/** When the entity was last erased, if it was. */
export function erasedAtMs({ handled }: DeliveryState): number | undefined {
  return handled.get(erasureMark)?.upTo
}

/** Adds the mark in memory if the entity's last record is an erasure's tombstone. */
export async function noteErasure(
  { journal, codec }: Durability,
  { path, seq }: { readonly path: string; readonly seq: number },
  deliveryState: DeliveryState,
): Promise<void> {
  const [last] = deliveryState.isEmpty ? await journal.read(path, seq, 1) : []
  if (last?.kind === 'end' && commitOf(codec, last).cause?.[0] === erasureCause[0])
    deliveryState.apply({ handled: [[erasureMark, erasureMark, Math.max(1, Math.floor(last.atMs))]] })
}

/** Call for each record of an entity without a state, since the mark may be only in memory. */
export function stageErasureMark(owner: { readonly deliveryState: DeliveryState; stage(): Staged }): void {
  const atMs = erasedAtMs(owner.deliveryState)
  if (atMs !== undefined) (owner.stage().handled ??= []).push([erasureMark, erasureMark, atMs])
}
