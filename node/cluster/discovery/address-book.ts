// Persists the last known addresses of peers so that a restarted node can find its cluster.
import type { Disk } from '../../../runtime/contracts/disk.ts'
import type { PeerId } from '../../../runtime/contracts/transport.ts'

export const bookPeersMax = 1_000
/** Maximum file size. */
export const bookBytesMax = 1_048_576

export interface AddressBookEntry {
  readonly peer: PeerId
  readonly name: string
  readonly addresses: readonly string[]
}

export class AddressBook {
  readonly #disk: Disk
  readonly #file: string
  readonly #failed: (fault: unknown) => void
  #entries: readonly AddressBookEntry[] = []
  #text = ''
  #written: Promise<void> = Promise.resolve()
  #isWriting = false
  #isStale = false

  /** @param failed called when a write fails */
  constructor(disk: Disk, file: string, failed: (fault: unknown) => void = () => undefined) {
    this.#disk = disk
    this.#file = file
    this.#failed = failed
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

  /** Replaces the entries (current and former peers), truncating at the limit. */
  save(entries: readonly AddressBookEntry[]): void {
    this.#entries = entries.slice(0, bookPeersMax)
    this.#isStale = true
    if (!this.#isWriting) this.#written = this.#write()
  }

  /** Resolves when the latest write has completed or failed. */
  async settled(): Promise<void> {
    await this.#written
  }

  async #write(): Promise<void> {
    this.#isWriting = true
    while (this.#isStale) {
      this.#isStale = false
      const text = JSON.stringify(this.#entries, undefined, 1)
      if (text === this.#text) continue
      this.#text = text
      try {
        await this.#disk.replace(this.#file, text)
      } catch (fault) {
        // The next change retries the write; until then a restart depends on the seeds.
        this.#failed(fault)
      }
    }
    this.#isWriting = false
  }
}

function entryOf(value: unknown): AddressBookEntry[] {
  const { peer, name, addresses } = Object(value) as Record<string, unknown>
  if (typeof peer !== 'string' || typeof name !== 'string' || !Array.isArray(addresses)) return []
  return [{ peer, name, addresses: addresses.filter((one) => typeof one === 'string') }]
}
