// Stores replicated records in the local journal, accepting them only from the actor's owner in the cluster state.
import { isReadable } from './failover/damaged-copies.ts'
import { checkFrame, frameHeadAt, readRecords } from '../../journal/log/frame.ts'
import { closingEpoch } from './replication-protocol.ts'
import { Fault } from '../../../runtime/faults/fault.ts'
import { largeRecordBytes } from '../../../runtime/durable/writes/write-budget.ts'
import type {
  ReplicationResponse,
  ReplicationRequest,
  ReplicaStatus,
  OpenReplica,
} from './replication-protocol.ts'
import type { Journal } from '../../../runtime/contracts/journal.ts'
import type { StoredRecord } from '../../journal/log/stored-record.ts'
import type { Unit } from './ownership.ts'

/** Open copies per peer. Beyond it the oldest is closed, and its next record reopens it. */
export const copiesOpenedMax = 100_000

export interface ReplicationServerDeps {
  readonly journal: Journal
  /** The actor's unit, if the member may send its records. */
  keyOf(member: number, id: string): string | undefined
  /** The actor's unit, if the member owns it. */
  unitOf(member: number, id: string): Unit | undefined
  /** Whether the member's merge or its copy of a stopped root must leave the actor alone, because it is running here. */
  isRunning(member: number, id: string): boolean
  setAside(id: string): Promise<void>
  /** Called for each batch of records. The promise resolves when all their appends have ended. */
  storing(member: number, records: readonly StoredRecord[], ended: Promise<unknown>): void
  /** Counts protocol violations. */
  refused(reason: string): void
}

export class ReplicationServer {
  readonly #deps: ReplicationServerDeps
  /** By member and actor, the open copies. */
  readonly #open = new Map<number, Map<string, { readonly key: string; readonly epoch: number }>>()
  /** The ids of open copies, by `member key`. */
  readonly #byUnit = new Map<string, Set<string>>()
  /** By actor, a first record that waits for its copy to open. */
  readonly #firsts = new Map<string, StoredRecord>()
  /** Records stored. */
  records = 0

  constructor(deps: ReplicationServerDeps) {
    this.#deps = deps
  }

  get openCount(): number {
    return this.#open.values().reduce((sum, { size }) => sum + size, 0)
  }

  /** Must be called in arrival order. @returns undefined for a malformed request */
  async handle(from: number, request: ReplicationRequest): Promise<ReplicationResponse | undefined> {
    const { number } = request
    switch (request.type) {
      case 'open':
        // The response must not miss a record that was sent before the request.
        for (const { id } of request.actors) this.#firsts.delete(id)
        return {
          type: 'opened',
          number,
          found: await Promise.all(request.actors.map((one) => this.#begin(from, one))),
        }
      case 'copy': {
        const refused = await this.#copy(from, request.frame)
        // The answer lets the owner write more.
        if (request.frame.byteLength >= largeRecordBytes) await this.#deps.journal.whenIndexed?.()
        return refused === undefined ? undefined : { type: 'copied', number, refused }
      }
      case 'hold':
        // An owner of an older release waits for this response. Promotion is decided by replica sets alone.
        return { type: 'held', number, isMirror: true }
      case 'set-aside':
        return { type: 'saved', number, isSaved: await this.#setAside(from, request.id) }
    }
  }

  /** Closes the copies of former members. */
  prune(isMember: (member: number) => boolean): void {
    for (const [member, open] of this.#open) {
      if (isMember(member)) continue
      for (const id of open.keys()) this.#close(member, id)
      this.#open.delete(member)
    }
  }

  /** Closes the copies of a unit that the member no longer sends. */
  release(member: number, key: string): void {
    for (const id of this.#byUnit.get(`${member} ${key}`) ?? []) this.#close(member, id)
  }

  /** Closes the copies of those who may no longer send a shard, so that a delayed record cannot change it. */
  releaseFormerOwners(key: string): void {
    for (const member of this.#open.keys()) {
      const [id] = this.#byUnit.get(`${member} ${key}`) ?? []
      if (id !== undefined && this.#deps.keyOf(member, id) === undefined) this.release(member, key)
    }
  }

  #close(member: number, id: string): void {
    const copy = this.#open.get(member)?.get(id)
    if (copy === undefined) return
    this.#open.get(member)?.delete(id)
    const unit = `${member} ${copy.key}`
    this.#byUnit.get(unit)?.delete(id)
    if (this.#byUnit.get(unit)?.size === 0) this.#byUnit.delete(unit)
    this.#deps.journal.release(id, copy.epoch)
  }

  async #setAside(from: number, id: string): Promise<boolean> {
    if (this.#open.get(from)?.has(id) !== true) return false
    return await this.#deps.setAside(id).then(
      () => true,
      () => false,
    )
  }

  async #begin(from: number, { id, epoch }: OpenReplica): Promise<ReplicaStatus> {
    const { keyOf, isRunning } = this.#deps
    if (epoch === closingEpoch) this.#close(from, id)
    const key = keyOf(from, id)
    if (key === undefined || epoch === closingEpoch) return refusal(0)
    if (isRunning(from, id)) return newerThanAny
    this.#close(from, id)
    try {
      const found = await this.#follow(from, id, epoch)
      if (keyOf(from, id) !== key) return refusal(0)
      const open = this.#open.get(from) ?? new Map<string, { key: string; epoch: number }>()
      if (open.size >= copiesOpenedMax) this.#close(from, open.keys().next().value ?? '')
      this.#open.set(from, open.set(id, { key, epoch }))
      const unit = `${from} ${key}`
      this.#byUnit.set(unit, (this.#byUnit.get(unit) ?? new Set<string>()).add(id))
      return { isOpen: true, ...found, fence: 0 }
    } catch (error) {
      return refusal(fenceIn(error))
    }
  }

  /** @returns the last local record; with epoch 0 if the copy is damaged, which forces a full resync */
  async #follow(from: number, id: string, epoch: number): Promise<Pick<ReplicaStatus, 'seq' | 'epoch'>> {
    const { journal } = this.#deps
    try {
      const seq = await journal.follow(id, epoch)
      // A claim reads from the last snapshot on, but a later owner must be able to pass on the earlier records too.
      const isSuspect = seq > 0 && journal.mayLack === true && this.#deps.unitOf(from, id) !== undefined
      if (isSuspect && !(await isReadable(journal, id))) return { seq, epoch: 0 }
      const [last] = seq === 0 ? [] : await journal.read(id, seq, 1)
      return { seq, epoch: last?.epoch ?? 0 }
    } catch (error) {
      if (!Fault.is(error) || error.code !== 'journal-damaged') throw error
      const head = await journal.head(id)
      return { seq: head?.seq ?? 0, epoch: 0 }
    }
  }

  /** @returns the indexes of rejected records */
  async #copy(from: number, bytes: Uint8Array): Promise<readonly number[] | undefined> {
    const frame = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength)
    const head = frameHeadAt(frame, 0, 0, 0)
    const whole = head?.length === frame.length ? checkFrame(head, frame) : undefined
    if (whole === undefined) {
      this.#deps.refused('copy-malformed')
      return undefined
    }
    const records = readRecords(whole, 0)
    const refused: number[] = []
    let left = records.length
    const ended = new Promise<number[]>((resolve) => {
      for (const [place, record] of records.entries()) {
        const done = (isStored: boolean): void => {
          if (isStored) this.records++
          else refused.push(place)
          if (--left === 0) resolve(refused)
        }
        const epoch = this.#open.get(from)?.get(record.id)?.epoch
        if (epoch !== undefined) this.#store(record, epoch, done)
        else if (record.seq === 1) void this.#storeFirst(from, record, done)
        else done(false)
      }
    })
    this.#deps.storing(from, records, ended)
    return await ended
  }

  /**
   * Owning a shard or root opens the copies of its new actors, at the epoch in the cluster state. The journal rejects
   * the record if the copy is not empty.
   */
  async #storeFirst(from: number, record: StoredRecord, done: (isStored: boolean) => void): Promise<void> {
    const { id, epoch } = record
    const unit = this.#deps.unitOf(from, id)
    if (unit === undefined || epoch < unit.firstEpoch || epoch > unit.lastEpoch) return done(false)
    this.#firsts.set(id, record)
    const { isOpen, seq } = await this.#begin(from, { id, epoch: unit.lastEpoch })
    if (this.#firsts.get(id) !== record) return done(false)
    this.#firsts.delete(id)
    if (isOpen && seq === 0) this.#store(record, unit.lastEpoch, done)
    else done(false)
  }

  #store(record: StoredRecord, owner: number, done: (isStored: boolean) => void): void {
    const { id, epoch, seq, kind, atMs, body, tags, keepFrom, wakeMs } = record
    this.#deps.journal.append({ id, epoch, seq, kind, atMs, body, tags, keepFrom, wakeMs, owner }, (fault) =>
      done(fault === undefined),
    )
  }
}

const newerThanAny: ReplicaStatus = { isOpen: true, seq: 1, epoch: Number.MAX_SAFE_INTEGER, fence: 0 }

function refusal(fence: number): ReplicaStatus {
  return { isOpen: false, seq: 0, epoch: 0, fence }
}

/** The fencing epoch in a fault's details, or 0. */
export function fenceIn(error: unknown): number {
  const { last } = Object(Fault.is(error) ? error.details : undefined) as { readonly last?: unknown }
  return typeof last === 'number' && Number.isSafeInteger(last) && last > 0 ? last : 0
}
