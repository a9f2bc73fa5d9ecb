// Tracks which actors may have lost records, and how much loss an operator has accepted.
import { replaceDurably } from '../../runtime/contracts/disk-writes.ts'
import { Fault } from '../../runtime/faults/fault.ts'
import { checksumBytes, writeChecksum, verifyChecksum } from './index/checksum.ts'
import { ignoreMissing, readBytes } from '../../runtime/contracts/disk-reads.ts'
import type { Head } from './index/head.ts'
import type { DurableDisk } from '../../runtime/contracts/disk.ts'

/** The file below the journal's folder that says which loss was accepted. */
const acceptedFile = 'accepted-loss'
/** The file that says up to where a cluster has taken responsibility for lost records. Same format. */
const dismissedFile = 'dismissed-damage'
const acceptedBytes = checksumBytes + 8

export class DamageTracker {
  readonly #disk: DurableDisk
  readonly #folder: string
  /** Loss up to this position is accepted. */
  acceptedUntil: number
  /** Damage up to this position blocks only the actors with a gap in their sequence. */
  #dismissedUntil = 0
  /** Actors whose last record is at or before this position may have lost later ones. */
  suspectUntil = 0
  /** Description of the damaged location. */
  where = ''

  static async open(disk: DurableDisk, folder: string): Promise<DamageTracker> {
    const tracker = new DamageTracker(disk, folder, await readPosition(disk, `${folder}/${acceptedFile}`))
    tracker.#dismissedUntil = await readPosition(disk, `${folder}/${dismissedFile}`)
    return tracker
  }

  private constructor(disk: DurableDisk, folder: string, acceptedUntil: number) {
    this.#disk = disk
    this.#folder = folder
    this.acceptedUntil = acceptedUntil
  }

  /** Damage up to this position raises no suspicion. */
  get resolvedUntil(): number {
    return Math.max(this.acceptedUntil, this.#dismissedUntil)
  }

  /** Records that any actor may have lost records up to a position. */
  suspect(until: number, where: string): void {
    if (until <= this.resolvedUntil || until <= this.suspectUntil) return
    this.suspectUntil = until
    this.where = where
  }

  /** Called when every missing record has been attributed to a specific actor. */
  clearSuspicion(): void {
    this.suspectUntil = 0
  }

  /** Whether the gap in this actor's sequence has been accepted. */
  isAccepted(head: Head): boolean {
    return head.brokenSeq > 0 && head.brokenPosition <= this.acceptedUntil
  }

  /** The fault that prevents an actor's recovery, if any. */
  fault(id: string, head: Head): Fault | undefined {
    if (head.brokenSeq > 0 && !this.isAccepted(head)) {
      return damaged(
        id,
        head.brokenSeq - 1,
        `record ${head.brokenSeq - 1} is missing${this.where === '' ? '' : `, ${this.where} is damaged`}`,
      )
    }
    if (this.suspectUntil === 0 || head.position > this.suspectUntil) return undefined
    return damaged(
      id,
      head.seq + 1,
      `records from ${head.seq + 1} on may be missing, ${this.where} is damaged`,
    )
  }

  /** Durably accepts all loss up to a position. */
  async accept(until: number): Promise<void> {
    await this.#writePosition(acceptedFile, until)
    this.acceptedUntil = Math.max(this.acceptedUntil, until)
    if (this.suspectUntil <= this.acceptedUntil) this.clearSuspicion()
  }

  /** Durably clears the suspicion. Unlike `accept`, it leaves actors with a gap in their sequence blocked. */
  async dismiss(): Promise<void> {
    const until = this.suspectUntil
    if (until === 0) return
    await this.#writePosition(dismissedFile, until)
    this.#dismissedUntil = until
    this.clearSuspicion()
  }

  async #writePosition(name: string, until: number): Promise<void> {
    const value = Buffer.alloc(acceptedBytes)
    value.writeDoubleBE(until, checksumBytes)
    await replaceDurably(this.#disk, this.#folder, name, writeChecksum(value))
  }
}

/** @param seq the first missing or unreadable sequence number */
export function damaged(id: string, seq: number, how: string, cause?: unknown): Fault {
  return new Fault('journal-damaged', `Cannot recover "${id}": ${how}`, {
    hint: 'Restore the file from a backup, or accept the loss to recover from the remaining records.',
    details: { id, seq },
    ...(cause === undefined ? {} : { cause }),
  })
}

/** A missing or corrupt file reads as 0. */
async function readPosition(disk: DurableDisk, path: string): Promise<number> {
  const value = await readBytes(disk, path, acceptedBytes).catch(ignoreMissing)
  return value?.length === acceptedBytes ? (verifyChecksum(value)?.readDoubleBE(checksumBytes) ?? 0) : 0
}
