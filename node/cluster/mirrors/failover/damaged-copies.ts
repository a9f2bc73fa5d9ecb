// Replaces the records that neither the local log nor its index can supply. The node rejoins with an unverified journal,
// so that it counts as no mirror, discards those copies, and gets them again like any that it lacks.
import { inSyncMembers } from '../../../../runtime/cluster/state/replicas/replica-set.ts'
import { isTrusted } from '../../../../runtime/cluster/state/member.ts'
import { recordsOf } from '../../../../runtime/durable/state/records-of.ts'
import { appendTo } from '../../../../runtime/durable/stream-writes.ts'
import { describeThrown } from '../../../../runtime/faults/thrown.ts'
import { isReadableCall } from '../mirror-calls.ts'
import type { Journal } from '../../../../runtime/contracts/journal.ts'
import type { ReplicationContext } from '../replication-context.ts'

export class DamagedCopies {
  /** No copy of these may open, or it could count as in sync before it is discarded. */
  readonly pending: Set<string> = new Set()
  readonly #context: ReplicationContext
  #done: PromiseWithResolvers<void> | undefined

  constructor(context: ReplicationContext) {
    this.#context = context
  }

  /** Resolves once the copies are discarded. @returns false, without rejoining, if no peer can replace any */
  async replace(ids: readonly string[], rejoin: () => void): Promise<boolean> {
    const { member } = this.#context
    const before = member()
    const replaceable: string[] = []
    for (const id of ids) if (await this.#isReplaceable(id)) replaceable.push(id)
    if (replaceable.length === 0 || before === 0 || member() !== before) return false
    for (const id of replaceable) this.pending.add(id)
    const { promise } = (this.#done ??= Promise.withResolvers())
    rejoin()
    await promise
    return true
  }

  /** Call once the council has registered the journal. */
  async discard(): Promise<void> {
    for (const id of this.pending) {
      await this.#discard(id).catch((error: unknown) =>
        this.#context.warn(`Cannot discard the damaged copy of "${id}": ${describeThrown(error).message}`),
      )
      this.pending.delete(id)
    }
    this.close()
  }

  close(): void {
    this.#done?.resolve()
    this.#done = undefined
  }

  async #discard(id: string): Promise<void> {
    const { journal, clock, member } = this.#context
    const head = await journal.head(id)
    const holders = this.#holdersOf(id)
    if (head === undefined || member() === 0 || holders.length === 0 || holders.includes(member())) return
    const owner = head.epoch
    // A damaged copy is claimed although this throws.
    await journal.follow(id, owner).catch(() => undefined)
    try {
      // Epoch 0 matches no record of the owner, which therefore sends them all.
      const tombstone = { id, seq: head.seq + 1, epoch: 0, kind: 'end', body: new Uint8Array(0) } as const
      await appendTo(journal, { ...tombstone, owner, tags: [], atMs: clock.wall() })
    } finally {
      journal.release(id, owner)
    }
  }

  async #isReplaceable(id: string): Promise<boolean> {
    const { journal, member, calls } = this.#context
    if ((await journal.head(id).catch(() => undefined)) === undefined) return false
    for (const peer of this.#holdersOf(id))
      if (peer !== member() && (await calls.ask(peer, isReadableCall, id).catch(() => false))) return true
    return false
  }

  #holdersOf(id: string): number[] {
    const facts = this.#context.facts()
    const members = inSyncMembers(facts, facts.replicas(this.#context.ownership.keyOf(id) ?? ''))
    return members.filter(isTrusted).map(({ number }) => number)
  }
}

/** Whether the journal has all of an actor's retained records. @throws {Fault} `journal-damaged` */
export async function isReadable(journal: Journal, id: string): Promise<boolean> {
  const head = await journal.head(id)
  if (head === undefined) return false
  let last = 0
  for await (const { seq, kind } of recordsOf(journal, id, head.firstSeq)) {
    const isCovered = last === 0 && seq <= head.snapshotSeq
    if (kind === 'commit' && seq !== last + 1 && !isCovered) return false
    last = seq
    if (last >= head.seq) return true
  }
  return false
}
