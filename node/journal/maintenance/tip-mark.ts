// Notes how far a lone node's log has reached. After a crash, the index can be far behind, and there is no mirror, so
// nothing else would show that the log has lost its end.
import { Mutex } from '../../../runtime/base/mutex.ts'
import type { DiskFile, DurableDisk } from '../../../runtime/contracts/disk.ts'
import {
  createEndMark,
  readEndMark,
  removeEndMark,
  writeEndMark,
} from '../../../runtime/cluster/council/end-mark.ts'
import type { Alarm, Clock } from '../../../runtime/contracts/clock.ts'

/** The mark is written this often, and stays this far behind. */
const lagMs = 1_000

interface Place {
  readonly disk: DurableDisk
  readonly folder: string
  readonly clock: Clock
  /** Differs in a copy, which ignores the mark: copying a running folder may read the mark long after the log. */
  folderId(): number
}

export class TipMark {
  readonly #place: Place
  #file: DiskFile | undefined
  #alarm: Alarm | undefined
  readonly #writing = new Mutex()
  #position = 0

  constructor(place: Place) {
    this.#place = place
  }

  /** The last position that the previous process is known to have synced, or 0. */
  read(): Promise<number> {
    return readEndMark(this.#place, this.#place.folderId())
  }

  reached(position: number): void {
    const { clock } = this.#place
    this.#position = position
    this.#alarm ??= clock.alarm(clock.now() + lagMs, () => {
      this.#alarm = undefined
      // The log's own writes report a failing disk.
      this.#writing.run(() => this.#write(position)).catch(() => undefined)
      if (this.#position > position) this.reached(this.#position)
    })
  }

  /** Call once the index has every record. */
  async close(): Promise<void> {
    this.#alarm?.cancel()
    await this.#writing.idle()
    await this.#file?.close()
    await removeEndMark(this.#place)
  }

  async #write(position: number): Promise<void> {
    this.#file ??= await createEndMark(this.#place)
    await writeEndMark(this.#file, this.#place.folderId(), position)
  }
}
