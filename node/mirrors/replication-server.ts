// Stores replicated records in the local journal, accepting them only from the actor's owner in the cluster state.
import { checkFrame, frameHeadAt, readRecords } from '../journal/log/frame.ts'
import { Fault } from '../../runtime/fault.ts'
import type { HomeMark } from '../../runtime/cluster/commands/command.ts'
import type {
  ReplicationResponse,
  ReplicationRequest,
  ReplicaStatus,
  OpenReplica,
} from './replication-protocol.ts'
import type { Journal } from '../../runtime/contracts/journal.ts'

/** Open replicas per peer. */
export const copiesOpenedMax = 1_000_000

export interface ReplicationServerDeps {
  readonly journal: Journal
  /** The actor's root path; undefined if the member does not own it. */
  topOf(member: number, id: string): string | undefined
  /** A member reports that a root is fully replicated here. Returns whether the report is accepted. */
  holds(member: number, since: number, root: HomeMark): boolean
  /** Counts protocol violations. */
  refused(reason: string): void
}

export class ReplicationServer {
  readonly #deps: ReplicationServerDeps
  /** By member, the epoch at which each replica was opened. */
  readonly #open = new Map<number, Map<string, number>>()
  readonly #below = new Map<string, Set<string>>()
  /** Records stored. */
  records = 0

  constructor(deps: ReplicationServerDeps) {
    this.#deps = deps
  }

  /** Must be called in arrival order. @returns undefined for a malformed request */
  async handle(from: number, request: ReplicationRequest): Promise<ReplicationResponse | undefined> {
    const { number } = request
    switch (request.type) {
      case 'open':
        return {
          type: 'opened',
          number,
          found: await Promise.all(request.actors.map((one) => this.#begin(from, one))),
        }
      case 'copy': {
        const refused = await this.#copy(from, request.frame)
        return refused === undefined ? undefined : { type: 'copied', number, refused }
      }
      case 'hold': {
        const taken = request.roots.map((root) => this.#deps.holds(from, request.since, root))
        return { type: 'held', number, isMirror: taken.every(Boolean) }
      }
    }
  }

  /** Closes the replicas of a former member. */
  forget(member: number): void {
    const { journal } = this.#deps
    for (const [id, epoch] of this.#open.get(member) ?? []) journal.release(id, epoch)
    this.#open.delete(member)
  }

  /** Closes the replicas of a root and its descendants after it moved or terminated. */
  release(member: number, rootPath: string): void {
    const open = this.#open.get(member)
    for (const id of [rootPath, ...(this.#below.get(rootPath) ?? [])]) {
      const epoch = open?.get(id)
      if (epoch === undefined) continue
      open?.delete(id)
      this.#deps.journal.release(id, epoch)
    }
    this.#below.delete(rootPath)
  }

  async #begin(from: number, { id, epoch }: OpenReplica): Promise<ReplicaStatus> {
    const { topOf } = this.#deps
    const open = this.#open.get(from) ?? new Map<string, number>()
    this.#open.set(from, open)
    const rootPath = topOf(from, id)
    if (rootPath === undefined || (open.size >= copiesOpenedMax && !open.has(id))) return refusal(0)
    open.delete(id)
    if (rootPath !== id) this.#below.set(rootPath, (this.#below.get(rootPath) ?? new Set()).add(id))
    try {
      const found = await this.#follow(id, epoch)
      open.set(id, epoch)
      return { isOpen: true, ...found, fence: 0 }
    } catch (error) {
      return refusal(fenceIn(error))
    }
  }

  /** @returns the last local record; with epoch 0 if the replica is damaged, which forces a full resync */
  async #follow(id: string, epoch: number): Promise<Pick<ReplicaStatus, 'seq' | 'epoch'>> {
    const { journal } = this.#deps
    try {
      const seq = await journal.follow(id, epoch)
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
    const open = this.#open.get(from)
    const records = readRecords(whole, 0)
    const refused: number[] = []
    let left = records.length
    return await new Promise<number[]>((resolve) => {
      for (const [place, record] of records.entries()) {
        const { position: _, isCopy: __, ...append } = record
        // Epoch 0 is never valid, so the append fails unless the replica is open.
        this.#deps.journal.append({ ...append, owner: open?.get(record.id) ?? 0 }, (fault) => {
          if (fault === undefined) this.records++
          else refused.push(place)
          if (--left === 0) resolve(refused)
        })
      }
    })
  }
}

function refusal(fence: number): ReplicaStatus {
  return { isOpen: false, seq: 0, epoch: 0, fence }
}

/** The fencing epoch in a fault's details, or 0. */
export function fenceIn(error: unknown): number {
  const { last } = Object(Fault.is(error) ? error.details : undefined) as { readonly last?: unknown }
  return typeof last === 'number' && Number.isSafeInteger(last) && last > 0 ? last : 0
}
