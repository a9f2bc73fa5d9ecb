// Claims actors and replays their records, batching index reads across actors.
import { claimFenced } from './append-faults.ts'
import { damaged } from './damage-tracker.ts'
import { firstCommit } from './index/head.ts'
import { indexDamaged, records as pageRecords, isIndexDamage } from './index/record-index.ts'
import { copyRecord } from './tail.ts'
import type { Claim, JournalRecord } from '../../runtime/contracts/journal.ts'
import type { Clock } from '../../runtime/contracts/clock.ts'
import type { DamageTracker } from './damage-tracker.ts'
import type { IndexLock } from './index/index-lock.ts'
import type { Head } from './index/head.ts'
import type { Owner, Owners } from './owners.ts'
import type { RecordIndex } from './index/record-index.ts'
import type { IndexRepair } from './maintenance/index-repair.ts'
import type { TailRecord } from './tail.ts'

/** Maximum actors per batched index read. */
const actorsAtOnceMax = 4_096
/** Records that are handed over between two turns of the event loop. */
const recordsInTurnMax = 1_000

type Take = (records: readonly JournalRecord[]) => void

export interface RecoveryDeps {
  readonly clock: Clock
  readonly index: RecordIndex
  readonly owners: Owners
  readonly gate: IndexLock
  readonly damage: DamageTracker
  readonly repair: IndexRepair
  readonly indexedUpTo: () => number
}

interface ClaimRequest {
  readonly owner: Owner
  readonly wanted: number | undefined
  /** A replica's claim, which replays nothing. */
  readonly isFollowing: boolean
  readonly resolve: (cursor: RecoveryCursor) => void
  readonly reject: (error: unknown) => void
}

interface RecoveryCursor {
  readonly owner: Owner
  readonly claim: Claim
  head: Head
  readonly tail: readonly TailRecord[]
  values: readonly [whole: Uint8Array | undefined, page: Uint8Array | undefined]
  /** Open page iterator; undefined if only the last page is needed. */
  pages: AsyncGenerator<readonly JournalRecord[]> | undefined
  isWholeTaken: boolean
  /** Number of the next commit. */
  next: number
}

export class Recovery {
  readonly #deps: RecoveryDeps
  readonly #claimants: ClaimRequest[] = []
  #isDue = false

  constructor(deps: RecoveryDeps) {
    this.#deps = deps
  }

  async recover(id: string, wanted: number | undefined, take: Take): Promise<Claim> {
    const { owners } = this.#deps
    const owner = owners.getOrCreate(id)
    if (wanted !== undefined && wanted <= owner.epoch) throw claimFenced(id, wanted, owner.epoch)
    // Fence the previous owner, so that recovery sees all of its appends.
    owner.claimed = undefined
    owner.claimants++
    try {
      const cursor = this.#isInMemory(owner)
        ? this.#claim({ owner, wanted, isFollowing: false })
        : await this.#join(owner, { wanted, isFollowing: false })
      await this.#deliver(cursor, take).catch((error: unknown) => {
        // The caller never received the claim, so release it here.
        owners.release(id, cursor.claim.epoch)
        throw error
      })
      return cursor.claim
    } finally {
      owner.claimants--
      owners.evictIfIdle(owner)
    }
  }

  /** See `Journal.follow`. */
  async follow(id: string, epoch: number): Promise<number> {
    const { owners } = this.#deps
    const owner = owners.getOrCreate(id)
    if (epoch < owner.epoch) throw claimFenced(id, epoch, owner.epoch)
    owner.claimed = undefined
    owner.claimants++
    try {
      const cursor = this.#isInMemory(owner)
        ? this.#claim({ owner, wanted: epoch, isFollowing: true })
        : await this.#join(owner, { wanted: epoch, isFollowing: true })
      return cursor.claim.seq
    } finally {
      owner.claimants--
      owners.evictIfIdle(owner)
    }
  }

  /** See `Journal.claimUnused`. */
  claimUnused(id: string): Claim | undefined {
    const { owners, index } = this.#deps
    if (this.#mayLackRecords || owners.get(id) !== undefined || !index.lacksHead(id)) return undefined
    const owner = owners.getOrCreate(id)
    owner.stored = null
    return this.#claim({ owner, wanted: undefined, isFollowing: false }).claim
  }

  get #mayLackRecords(): boolean {
    return this.#deps.damage.suspectUntil > 0
  }

  /** Whether the only claim in progress needs neither the index nor its lock, which each checkpoint holds. */
  #isInMemory(owner: Owner): boolean {
    if (owner.claimants > 1 || owner.pending > 0 || this.#mayLackRecords) return false
    if (owner.stored === undefined && owner.records.length === 0 && this.#deps.index.lacksHead(owner.id))
      owner.stored = null
    if (owner.stored === undefined) return false
    return owner.stored === null || owner.records.some(({ kind }) => kind === 'whole')
  }

  /** Waits for the appends in flight, and batches the claims made in one turn. */
  async #join(owner: Owner, request: Pick<ClaimRequest, 'wanted' | 'isFollowing'>): Promise<RecoveryCursor> {
    await owner.settled()
    return await new Promise((resolve, reject) => {
      this.#claimants.push({ owner, ...request, resolve, reject })
      if (this.#isDue) return
      this.#isDue = true
      this.#deps.clock.later(() => void this.#serveAll())
    })
  }

  async #serveAll(): Promise<void> {
    while (this.#claimants.length > 0) {
      const some = this.#claimants.splice(0, actorsAtOnceMax)
      try {
        await this.#deps.gate.run(() => this.#serve(some))
      } catch (error) {
        for (const { reject } of some) reject(error)
      }
    }
    this.#isDue = false
  }

  async #serve(some: readonly ClaimRequest[]): Promise<void> {
    await this.#readHeads(some)
    // A concurrent claimant may have appended meanwhile: fence it and wait for durability.
    for (const { owner } of some) owner.claimed = undefined
    for (const { owner } of some) if (owner.pending > 0) await owner.settled()
    const found: (readonly [ClaimRequest, RecoveryCursor])[] = []
    for (const claimant of some) {
      try {
        found.push([claimant, this.#claim(claimant)])
      } catch (fault) {
        claimant.reject(fault)
      }
    }
    await this.#prefetch(found.flatMap(([{ isFollowing }, cursor]) => (isFollowing ? [] : cursor)))
    for (const [{ resolve }, reading] of found) resolve(reading)
  }

  async #readHeads(some: readonly ClaimRequest[]): Promise<void> {
    const { index, repair, indexedUpTo } = this.#deps
    const unknown = some.filter(({ owner }) => owner.stored === undefined)
    if (unknown.length === 0) return
    const heads = await readOr(() => index.heads(unknown.map(({ owner }) => owner.id)), [])
    for (const [place, { owner, reject }] of unknown.entries()) {
      const head = heads[place]
      try {
        owner.stored =
          head === undefined ? await repair.rebuildActor(owner.id, undefined, indexedUpTo()) : head
      } catch (error) {
        reject(error)
      }
    }
    await index.noteNewActors(heads.filter((head) => head === null).length)
  }

  #claim({
    owner,
    wanted,
    isFollowing,
  }: Pick<ClaimRequest, 'owner' | 'wanted' | 'isFollowing'>): RecoveryCursor {
    const { owners, damage } = this.#deps
    const head = owner.head(Infinity)
    const last = Math.max(owner.epoch, head.epoch)
    const lowest = isFollowing ? last : last + 1
    if (wanted !== undefined && wanted < lowest) throw claimFenced(owner.id, wanted, last)
    const fault = damage.fault(owner.id, head)
    if (fault !== undefined && !isFollowing) throw fault
    const epoch = wanted ?? owners.nextEpoch(owner)
    owners.claim(owner, epoch, head.seq, isFollowing)
    // Keep the claim, so that the primary can reset this damaged replica.
    if (fault !== undefined) throw fault
    const claim = { epoch, seq: head.seq }
    const next = firstCommit(head)
    return {
      owner,
      claim,
      head,
      tail: owner.records,
      values: none,
      pages: undefined,
      isWholeTaken: false,
      next,
    }
  }

  /** Requires the index lock for a consistent read. */
  async #prefetch(cursors: readonly RecoveryCursor[]): Promise<void> {
    const { index } = this.#deps
    const stored = cursors.flatMap((cursor) =>
      cursor.owner.stored ? [[cursor, cursor.owner.stored] as const] : [],
    )
    const wanted = stored.filter(
      ([{ head }, { pages, wholes }]) => pages > 0 || (wholes > 0 && head.snapshotSeq > 0),
    )
    if (wanted.length === 0) return
    const values = await readOr(() => index.newest(wanted.map(([{ owner }, head]) => [owner.id, head])), [])
    for (const [place, [reading, head]] of wanted.entries()) {
      reading.values = values[place] ?? none
      const hasMore = head.pages > 1 && head.lastPage > reading.next && head.seq >= reading.next
      if (hasMore) reading.pages = await primed(index.pages(reading.owner.id, reading.next))
    }
  }

  async #deliver(cursor: RecoveryCursor, take: Take): Promise<void> {
    const { owner } = cursor
    const { gate, repair, indexedUpTo } = this.#deps
    try {
      await this.#read(cursor, take)
    } catch (error) {
      if (!isIndexDamage(error)) throw error
      await gate.run(async () => {
        const upTo = indexedUpTo()
        owner.stored = await repair.rebuildActor(owner.id, owner.stored ?? undefined, upTo)
        cursor.pages = undefined
        // The repair may have lost the snapshot: recompute the starting point.
        if (cursor.head.snapshotSeq > 0 && !cursor.isWholeTaken) {
          cursor.head = owner.head(Infinity)
          cursor.next = firstCommit(cursor.head)
        }
        await this.#prefetch([cursor])
      })
      await this.#read(cursor, take).catch((again: unknown) => {
        throw isIndexDamage(again) ? damaged(owner.id, cursor.next, again.message, again) : again
      })
    }
  }

  async #read(cursor: RecoveryCursor, take: Take): Promise<void> {
    const { owner, head, tail } = cursor
    if (head.snapshotSeq > 0 && !cursor.isWholeTaken) {
      const whole = tail.findLast(({ kind, seq }) => kind === head.snapshotKind && seq === head.snapshotSeq)
      take([whole === undefined ? wholeOf(cursor) : copyRecord(whole)])
      cursor.isWholeTaken = true
    }
    const { stored } = owner
    if (stored && stored.pages > 0 && stored.seq >= cursor.next) {
      if (cursor.pages === undefined) await this.#take(cursor, pageRecords(owner.id, cursor.values[1]), take)
      else for await (const page of cursor.pages) await this.#take(cursor, page, take)
    }
    await this.#take(cursor, tail, take)
    if (cursor.next === head.seq + 1) return
    if (head.seq > 0 && !this.#deps.damage.isAccepted(head) && !head.isEnded) {
      throw indexDamaged(
        `Cannot read the index of "${owner.id}": record ${cursor.next} of ${head.seq} is missing`,
      )
    }
  }

  /** Delivers the next commits in sequence. */
  async #take(cursor: RecoveryCursor, page: readonly JournalRecord[], take: Take): Promise<void> {
    let some: JournalRecord[] = []
    const { head, owner } = cursor
    for (const record of page) {
      if (record.kind !== 'commit' || record.seq < cursor.next || record.seq > head.seq) continue
      if (record.seq > cursor.next && !this.#deps.damage.isAccepted(head)) {
        throw indexDamaged(
          `Cannot read the index of "${owner.id}": record ${cursor.next} is missing before ${record.seq}`,
        )
      }
      cursor.next = record.seq + 1
      some.push(copyRecord(record))
      if (some.length < recordsInTurnMax) continue
      take(some)
      some = []
      await new Promise<void>((resolve) => this.#deps.clock.later(resolve))
    }
    if (some.length > 0) take(some)
  }
}

const none: RecoveryCursor['values'] = [undefined, undefined]

function wholeOf({ owner, head, values }: RecoveryCursor): JournalRecord {
  const [whole] = pageRecords(owner.id, values[0])
  if (whole?.seq === head.snapshotSeq) return copyRecord(whole)
  throw indexDamaged(`Cannot read the index of "${owner.id}": the snapshot at ${head.snapshotSeq} is missing`)
}

/** Reads the first page now, which pins the iterator to the table's current state. */
async function primed<T>(pages: AsyncGenerator<T>): Promise<AsyncGenerator<T>> {
  const first = await readOr(() => pages.next(), undefined)
  return (async function* resumed(): AsyncGenerator<T> {
    if (first === undefined) throw indexDamaged('Cannot read the index: its pages cannot be read')
    try {
      if (first.done !== true) yield first.value
      yield* pages
    } finally {
      await pages.return(undefined)
    }
  })()
}

/** Returns the fallback on index damage; the caller then repairs the missing value. */
async function readOr<T, E>(read: () => Promise<T>, otherwise: E): Promise<T | E> {
  try {
    return await read()
  } catch (error) {
    if (isIndexDamage(error)) return otherwise
    throw error
  }
}
