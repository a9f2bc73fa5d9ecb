// The persistent storage of a simulated node, which survives its restarts.
import { CrashDisk } from './crash-disk.ts'
import { MemoryFiles } from './memory-files.ts'
import { MemoryJournal } from '../../../node/journal/memory-journal.ts'
import { MemoryTables } from './memory-table.ts'
import { openJournal } from '../../../node/journal/open-journal.ts'
import type { Clock } from '../../../runtime/contracts/clock.ts'
import type { Journal } from '../../../runtime/contracts/journal.ts'
import type { JournalMaintenance } from '../../../node/journal/maintenance/maintenance.ts'
import type { SyncTimes } from '../../../node/journal/sync-timer.ts'
import type { Impairment } from '../../../node/journal/write-health.ts'
import type { Random } from '../../../runtime/contracts/random.ts'

/** Small, so that short runs roll segments and checkpoint the index. */
const segmentBytes = 16_384
const checkpointBytes = 2_048
const journalFolder = 'journal'

export class NodeStorage {
  /** The peer id, which is tied to the disk because the keys are stored there. */
  readonly peer: string
  readonly files: MemoryFiles = new MemoryFiles()
  readonly #name: string
  readonly #kind: 'memory' | 'disk'
  readonly #number: number
  #tables = new MemoryTables()
  #disk = new CrashDisk()
  #opened: JournalMaintenance | undefined = undefined
  #memory: MemoryJournal | undefined = undefined

  /**
   * @param kind `memory` keeps all acknowledged records; `disk` runs the real journal on a CrashDisk
   * @param number increases with each disk replacement
   */
  constructor(name: string, kind: 'memory' | 'disk', number: number = 1) {
    this.peer = number === 1 ? name : `${name}~${number}`
    this.#number = number
    this.#name = name
    this.#kind = kind
  }

  /** Council and journal write to it. */
  get disk(): CrashDisk {
    return this.#disk
  }

  /** Opens the journal for a new process. @param clock the process clock; I/O pauses while it is frozen */
  async begin(clock: Clock): Promise<Journal> {
    this.#disk.clock = clock
    if (this.#kind === 'disk')
      return (this.#opened = await openJournal({
        disk: this.#disk,
        table: (folder) => this.#tables.open(folder),
        folder: journalFolder,
        identity: { cluster: 'test', node: this.#name },
        clock,
        segmentBytes,
        checkpointBytes,
      }))
    if (this.#memory === undefined) this.#memory = new MemoryJournal(clock)
    else this.#memory.reboot(clock)
    return this.#memory
  }

  /** For the journal of the current process. */
  /** @internal */
  get syncTimes(): SyncTimes | undefined {
    return this.#opened?.syncTimes
  }

  checkWrites(): Impairment | undefined {
    return this.#opened?.checkWrites?.()
  }

  /** An empty replacement disk. */
  replaced(): NodeStorage {
    return new NodeStorage(this.#name, this.#kind, this.#number + 1)
  }

  /** Wipes the journal of a stopped node, keeping its council data. */
  loseJournal(): void {
    this.#disk.wipe(journalFolder)
    this.#tables = new MemoryTables()
    this.#memory = undefined
  }

  /** @returns a function that puts the journal of the stopped node back as it is now @internal */
  imageOfJournal(): () => void {
    const image = this.#disk.clone()
    return () => {
      this.loseJournal()
      for (const file of image.files())
        if (file.startsWith(`/${journalFolder}/`)) this.#disk.put(file, image.contents(file))
    }
  }

  /** Flips one bit in the journal of a stopped node. @returns the file, or undefined if there is no data */
  corruptJournal(random: Random): string | undefined {
    const files = this.#disk.files().filter((path) => /^\/journal\/.*\d{16}\.log$/.test(path))
    const path = files[random.integer(Math.max(1, files.length))]
    const length = path === undefined ? 0 : this.#disk.contents(path).byteLength
    if (path === undefined || length === 0) return undefined
    this.#disk.flip(path, random.integer(8 * length))
    return path
  }

  /** Leaves the stopped node's log as a power cut can: longer by bytes whose write never finished. @internal */
  tearLastWrite(random: Random): void {
    const path = this.#disk
      .files()
      .filter((one) => /^\/journal\/.*\d{16}\.log$/.test(one))
      .toSorted()
      .at(-1)
    if (path === undefined) return
    const torn = Buffer.alloc(1 + random.integer(1_024), random.integer(2) * random.integer(256))
    this.#disk.put(path, Buffer.concat([this.#disk.contents(path), torn]))
  }

  /** Simulates power loss. */
  crash(random: Random): void {
    this.#disk = this.#disk.crash(random)
    this.#tables.crash((unsafe) => random.integer(unsafe + 1))
  }
}
