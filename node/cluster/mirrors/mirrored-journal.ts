// A journal wrapper that acknowledges a record only after the node's mirrors have stored it.
import { Fault } from '../../../runtime/faults/fault.ts'
import { PendingAppends } from '../../journal/pending-appends.ts'
import { UncommittedRecords } from './commit-status/uncommitted-records.ts'
import type {
  Append,
  Claim,
  FeedOptions,
  FeedPage,
  Journal,
  JournalHead,
  JournalRecord,
  RecentRecord,
  WakeTime,
} from '../../../runtime/contracts/journal.ts'
import type { FaultCode } from '../../../runtime/faults/fault.ts'

type Done = (fault: Fault | undefined) => void
export type Take = (records: readonly JournalRecord[]) => void

/** Replication hooks. */
export interface Mirroring {
  /** Whether the actor's records must be replicated. */
  isWanted(id: string): boolean
  /** Sends a record while its local sync is in progress. */
  announce(append: Append): void
  /** Settles once the mirrors have a locally durable record. */
  keep(append: Append, settle: Done): void
  /** An announced record has failed locally. */
  recall(append: Append): void
  /** The local journal may have a record that was never sent. */
  mayDiffer(id: string): void
  /** The actor has stopped writing. */
  released(id: string, epoch: number): void
  /** Claims the actor at an epoch above those of other nodes. */
  recover(id: string, take: Take): Promise<Claim>
}

/** Delegates to the local journal before the node joins, and for unmirrored actors. */
export class MirroredJournal implements Journal {
  /** The local journal. */
  readonly own: Journal
  mirroring: Mirroring | undefined = undefined
  readonly uncommitted: UncommittedRecords = new UncommittedRecords()
  readonly #pending = new PendingAppends()

  constructor(own: Journal) {
    this.own = own
  }

  get tip(): number {
    return this.own.tip
  }

  get mayLack(): boolean {
    return this.own.mayLack === true
  }

  recover(id: string, epoch: number | undefined, take: Take): Promise<Claim> {
    return epoch === undefined && this.mirroring !== undefined
      ? this.mirroring.recover(id, take)
      : this.own.recover(id, epoch, take)
  }

  follow(id: string, epoch: number): Promise<number> {
    return this.own.follow(id, epoch)
  }

  append(append: Append, done: Done): void {
    const { mirroring } = this
    if (mirroring?.isWanted(append.id) !== true) {
      this.own.append(append, done)
      return
    }
    // The caller may reuse the body after this returns.
    const kept = { ...append, body: append.body.slice() }
    const ended = append.kind === 'snapshot' ? undefined : this.uncommitted.add(append, this.own.tip)
    const settle = this.#pending.add(append.id, (fault) => {
      ended?.()
      done(fault)
    })
    let isAnnounced = false
    const answered = (fault: Fault | undefined): void => {
      if (fault === undefined) mirroring.keep(kept, settle)
      else if (isAnnounced && kept.kind !== 'snapshot') {
        // A mirror may have the record, so its sequence number must not be used again in this epoch.
        this.own.release(kept.id, kept.epoch)
        mirroring.recall(kept)
        settle(mayBeReplicated(kept.id, fault))
      } else {
        if (fault.outcome === 'unknown') mirroring.mayDiffer(kept.id)
        settle(fault)
      }
    }
    this.own.append(append, answered, () => {
      isAnnounced = true
      mirroring.announce(kept)
    })
  }

  settled(ids: readonly string[]): Promise<boolean> {
    return this.#pending.settled(ids)
  }

  whenIndexed(): Promise<void> | undefined {
    return this.own.whenIndexed?.()
  }

  release(id: string, epoch: number): void {
    this.own.release(id, epoch)
    this.mirroring?.released(id, epoch)
  }

  read(id: string, fromSeq: number, countMax: number): Promise<readonly JournalRecord[]> {
    return this.own.read(id, fromSeq, countMax)
  }

  find(id: string, tag: string): Promise<JournalRecord | undefined> {
    return this.own.find(id, tag)
  }

  feed(from: number, options: FeedOptions): Promise<FeedPage> {
    return this.own.feed(from, options)
  }

  endOf(type: string): number {
    return this.own.endOf?.(type) ?? Infinity
  }

  recent(type: string, from: number): readonly RecentRecord[] | undefined {
    return this.own.recent?.(type, from)
  }

  takeRecent(type: string, from: number, to: number): readonly RecentRecord[] | undefined {
    return this.own.takeRecent?.(type, from, to)
  }

  onTip(listener: () => void): () => void {
    return this.own.onTip(listener)
  }

  onOwnAppend(listener: (id: string) => void): () => void {
    return this.own.onOwnAppend(listener)
  }

  head(id: string): Promise<JournalHead | undefined> {
    return this.own.head(id)
  }

  heads(after: string | undefined, countMax: number): Promise<readonly JournalHead[]> {
    return this.own.heads(after, countMax)
  }

  wakes(untilMs: number, countMax: number, after?: WakeTime): Promise<readonly WakeTime[]> {
    return this.own.wakes(untilMs, countMax, after)
  }

  close(): Promise<void> {
    return this.own.close()
  }
}

function mayBeReplicated(id: string, cause: Fault): Fault {
  if (cause.outcome === 'unknown') return cause
  return new Fault(
    cause.code as FaultCode,
    `Cannot append to "${id}": the disk failed, but a replica may have the record`,
    {
      hint: 'Check the disk, and recover the actor to find out what was stored.',
      details: cause.details,
      cause,
      outcome: 'unknown',
    },
  )
}
