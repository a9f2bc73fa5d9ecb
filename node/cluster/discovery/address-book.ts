// Persists the last known addresses of peers so that a restarted node can find its cluster.
import { RetryingFile } from './retrying-file.ts'
import type { Clock } from '../../../runtime/contracts/clock.ts'
import type { Disk } from '../../../runtime/contracts/disk.ts'
import type { PeerId } from '../../../runtime/contracts/transport.ts'

export const bookPeersMax = 1_000
/** Maximum file size. */
export const bookBytesMax = 1_048_576

/** A node without a leader dials every address in its book, and those of old pods belong to other programs by now. */
const formerPeersDialled = 32

export interface AddressBookEntry {
  readonly peer: PeerId
  readonly name: string
  readonly addresses: readonly string[]
}

export class AddressBook {
  readonly #disk: Disk
  readonly #file: string
  readonly #writer: RetryingFile
  #entries: readonly AddressBookEntry[] = []

  /** @param failed called when a write fails @param clock schedules retries until `close` */
  constructor(disk: Disk, file: string, failed?: (fault: unknown) => void, clock?: Clock) {
    this.#disk = disk
    this.#file = file
    this.#writer = new RetryingFile(disk, file, { failed, clock })
  }

  get entries(): readonly AddressBookEntry[] {
    return this.#entries
  }

  /** Loads the file. An unreadable file is treated as empty and later overwritten. */
  async open(): Promise<void> {
    try {
      const value: unknown = JSON.parse(await this.#disk.read(this.#file, bookBytesMax))
      this.#entries = (Array.isArray(value) ? value : []).flatMap(entryOf).slice(0, bookPeersMax)
    } catch {
      this.#entries = []
    }
  }

  /**
   * Replaces the entries, truncating at the limit.
   *
   * @param former the most recent first. The older ones keep only their names, by which an operator can revoke them
   */
  save(entries: readonly AddressBookEntry[], former: readonly AddressBookEntry[] = []): void {
    const older = former.slice(formerPeersDialled).map(({ peer, name }) => ({ peer, name, addresses: [] }))
    this.#entries = [...entries, ...former.slice(0, formerPeersDialled), ...older].slice(0, bookPeersMax)
    this.#writer.save(JSON.stringify(this.#entries, undefined, 1))
  }

  /** Resolves when the latest write has completed or failed. */
  settled(): Promise<void> {
    return this.#writer.settled()
  }

  close(): Promise<void> {
    return this.#writer.close()
  }
}

function entryOf(value: unknown): AddressBookEntry[] {
  const { peer, name, addresses } = Object(value) as Record<string, unknown>
  if (typeof peer !== 'string' || typeof name !== 'string' || !Array.isArray(addresses)) return []
  return [{ peer, name, addresses: addresses.filter((one) => typeof one === 'string') }]
}
