// Counts consecutive crashes soon after opening a journal, to detect an index that crashes the process.
import { ignoreMissing } from '../../runtime/contracts/disk-reads.ts'
import type { Alarm, Clock } from '../../runtime/contracts/clock.ts'
import type { DurableDisk } from '../../runtime/contracts/disk.ts'

/** Consecutive early crashes before the index is rebuilt. LevelDB aborts on some kinds of corruption. */
export const unclosedMax = 5
/** Uptime after which the crash count resets. */
export const trialMsMin = 60_000

export class CrashLoopGuard {
  readonly #disk: DurableDisk
  readonly #file: string
  readonly #alarm: Alarm
  /** The limit was reached; this process restarts the count. */
  readonly isTripped: boolean

  private constructor(
    parts: { readonly disk: DurableDisk; readonly clock: Clock },
    file: string,
    isLost: boolean,
  ) {
    this.#disk = parts.disk
    this.#file = file
    this.isTripped = isLost
    this.#alarm = parts.clock.alarm(parts.clock.now() + trialMsMin, () => void this.#forget())
  }

  /** Increments the count. The file is not synced. */
  static async begin(
    parts: { readonly disk: DurableDisk; readonly clock: Clock },
    folder: string,
  ): Promise<CrashLoopGuard> {
    const file = `${folder}/unclosed`
    const before = await countIn(parts.disk, file)
    const isLost = before >= unclosedMax
    // If the disk is unwritable, opening the journal reports it.
    await write(parts.disk, file, isLost ? 1 : before + 1).catch(() => {})
    return new CrashLoopGuard(parts, file, isLost)
  }

  /** Resets the count after a clean close or a failed open. */
  async end(): Promise<void> {
    this.#alarm.cancel()
    await this.#forget()
  }

  async #forget(): Promise<void> {
    // A stale count is harmless.
    await this.#disk.remove(this.#file).catch(() => {})
  }
}

async function countIn(disk: DurableDisk, path: string): Promise<number> {
  const found = await disk.open(path, 'read').catch(ignoreMissing)
  if (found === undefined) return 0
  const byte = new Uint8Array(1)
  const length = await found.read(byte, 0)
  await found.close()
  return length === 0 ? 0 : (byte[0] ?? 0)
}

async function write(disk: DurableDisk, path: string, count: number): Promise<void> {
  await disk.remove(path).catch(ignoreMissing)
  const file = await disk.open(path, 'create')
  await file.write(Uint8Array.of(count), 0)
  await file.close()
}
