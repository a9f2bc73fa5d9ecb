// Persists this node's advertised addresses, for join tokens and for reusing ports after a restart.
import { RetryingFile } from './retrying-file.ts'
import type { RetryingFileOptions } from './retrying-file.ts'
import type { Cluster } from '../cluster.ts'
import type { Disk } from '../../../runtime/contracts/disk.ts'
import type { PeerId } from '../../../runtime/contracts/transport.ts'

/** Maximum file size. */
export const ownAddressesBytesMax = 65_536

export class AdvertisedAddresses {
  readonly #disk: Disk
  readonly #file: string
  readonly #writer: RetryingFile

  constructor(disk: Disk, file: string, options: RetryingFileOptions = {}) {
    this.#disk = disk
    this.#file = file
    this.#writer = new RetryingFile(disk, file, options)
  }

  /** Empty if the file is missing or unreadable. */
  async read(): Promise<string[]> {
    try {
      const value: unknown = JSON.parse(await this.#disk.read(this.#file, ownAddressesBytesMax))
      return Array.isArray(value) ? value.filter((one) => typeof one === 'string') : []
    } catch {
      return []
    }
  }

  /** Saves the addresses whenever this node's member record changes. */
  follow({ councilClient }: Pick<Cluster, 'councilClient'>, peer: PeerId): void {
    const save = (): void => this.#save(councilClient.facts.memberByPeer(peer)?.addresses ?? [])
    councilClient.directory.watch((change) => {
      const isOwn = change.type === 'member-joined' || change.type === 'member-changed'
      if (isOwn && change.member.peer === peer) this.#save(change.member.addresses)
    }, save)
    save()
  }

  /** Resolves when the latest write has completed or failed. */
  settled(): Promise<void> {
    return this.#writer.settled()
  }

  close(): Promise<void> {
    return this.#writer.close()
  }

  #save(addresses: readonly string[]): void {
    if (addresses.length > 0) this.#writer.save(JSON.stringify(addresses))
  }
}

/** Strips the trailing peer id from a multiaddr. */
export function withoutPeerId(address: string): string {
  return address.replace(/\/p2p\/[^/]+$/, '')
}
