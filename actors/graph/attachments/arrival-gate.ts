// Delays received changes until the attachments that were stored before them are on this device, so that a program
// which sees a node can read its files. The changes are already in the log, and they keep their order.
import { setTimeout as sleep } from 'node:timers/promises'
import { BackgroundTask } from '../background-task.ts'
import type { Manifest } from './manifest.ts'
import type { Transfers } from './transfers.ts'

/** How long received graph changes wait for an attachment that no connected device has. */
const graphAttachmentWaitMsMax = 10_000
/** Notes do not wait for a linked folder's attachments if more than this is missing, as after adding a film. */
const awaitedFolderBytes = 8_388_608
const retryMs = 50

export interface Announcement {
  readonly manifest: Manifest
  readonly isFromFolder: boolean
}

interface Receiver {
  /** The attachment that the entry at a position of the log announces, if this device lacks it. */
  missingAt(position: number): Announcement | undefined
  /** Called when more entries may pass. */
  resume(): void
  onError(error: unknown): void
}

export class ArrivalGate {
  readonly #transfers: Transfers
  readonly #receiver: Receiver
  readonly #task: BackgroundTask
  /** By position in the log. */
  readonly #awaited = new Map<number, Announcement & { untilMs: number }>()
  #inspected = new Set<number>()

  constructor(transfers: Transfers, receiver: Receiver) {
    this.#transfers = transfers
    this.#receiver = receiver
    this.#task = new BackgroundTask(
      () => this.#fetchAwaited(),
      (error) => transfers.isStopped || receiver.onError(error),
    )
  }

  get isHolding(): boolean {
    return this.#awaited.size > 0
  }

  /** Takes the positions of the unapplied entries, in order, and returns those that may be applied now. */
  admit(positions: number[]): number[] {
    if (this.#transfers.isOnDemand) return positions
    const untilMs = performance.now() + graphAttachmentWaitMsMax
    for (const position of positions) {
      const missing = this.#inspected.has(position) ? undefined : this.#receiver.missingAt(position)
      if (missing !== undefined) this.#awaited.set(position, { ...missing, untilMs })
    }
    this.#inspected = new Set(positions)
    const fromFolder = [...this.#awaited].filter(([, { isFromFolder }]) => isFromFolder)
    if (fromFolder.reduce((sum, [, { manifest }]) => sum + manifest.size, 0) > awaitedFolderBytes)
      for (const [position] of fromFolder) this.#awaited.delete(position)
    const firstHeld = positions.findIndex((position) => this.#awaited.has(position))
    if (firstHeld < 0) return positions
    this.#task.request()
    return positions.slice(0, firstHeld)
  }

  /** A relay or the journal gets the content shortly after the entry, so a failed download is retried. */
  async #fetchAwaited(): Promise<void> {
    for (const [position, { manifest, untilMs }] of this.#awaited) {
      try {
        while (!(await this.#transfers.fetchAnnounced(manifest)) && performance.now() < untilMs)
          await sleep(retryMs)
      } finally {
        this.#awaited.delete(position)
        if (!this.#transfers.isStopped) this.#receiver.resume()
      }
    }
  }
}
