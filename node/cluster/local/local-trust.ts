// Creates keys and certificates for a local cluster, in one subfolder per node.
import { connectToJoinServer } from '../trust/join/join-client.ts'
import { Fault } from '../../../runtime/faults/fault.ts'
import { foundCluster, joinCluster, makeToken } from '../trust/trust-commands.ts'
import { AdvertisedAddresses } from '../discovery/advertised-addresses.ts'
import { passphraseFrom } from '../trust/passphrase.ts'
import { scryptPowerBounds } from '../trust/file-cipher.ts'
import { SystemDisk } from '../../platform/system/system-disk.ts'
import { SystemDurableDisk } from '../../platform/system/system-durable-disk.ts'
import { SystemPathGuard } from '../trust/path-guard.ts'
import { writePassphrase } from '../trust/passphrase-file.ts'
import type { Clock } from '../../../runtime/contracts/clock.ts'
import type { JoinKind } from '../trust/join/token-store.ts'
import type { TrustCommandOptions } from '../trust/trust-commands.ts'

export class LocalTrust {
  readonly #folder: string
  readonly #options: TrustCommandOptions

  private constructor(folder: string, options: TrustCommandOptions) {
    this.#folder = folder
    this.#options = options
  }

  /** Uses the passphrase in the folder, or makes one. @throws {Fault} `passphrase-invalid` `key-exposed` `disk-failed` */
  static async open(folder: string, clock: Clock): Promise<LocalTrust> {
    const disk = new SystemDurableDisk()
    const guard = new SystemPathGuard()
    await disk.makeFolder(folder)
    const file = passphraseFileIn(folder)
    const isThere = (await disk.names(folder)).includes(passphraseName)
    const passphrase = isThere
      ? await passphraseFrom({ passphraseFile: file }, new SystemDisk(), guard)
      : await writePassphrase(file, disk)
    // The passphrase has 160 random bits, so an expensive KDF would only slow down startup.
    return new LocalTrust(folder, { disk, guard, clock, passphrase, scryptPower: scryptPowerBounds[0] })
  }

  /** Whether a node has its certificate. */
  async has(name: string): Promise<boolean> {
    try {
      return (await this.#options.disk.names(this.#pathOf(name))).includes('leaf.sealed')
    } catch {
      return false
    }
  }

  /**
   * Creates the first node, which holds the authority key.
   * @throws {Fault} those of `foundCluster`
   */
  async found(name: string): Promise<void> {
    await foundCluster(this.#pathOf(name), this.#options)
  }

  /**
   * Enrols a node with a token from the first node, which must be up.
   * @throws {Fault} those of `makeToken` and `joinCluster`
   */
  async join(name: string, first: string, kind: JoinKind = 'trusted'): Promise<void> {
    const addresses = await this.addresses(first)
    const token = await makeToken(this.#pathOf(first), { ...this.#options, addresses, kind })
    await this.joinWith(name, token)
  }

  /** @throws {Fault} those of `joinCluster` */
  async joinWith(name: string, token: string): Promise<void> {
    const call = (read: Parameters<typeof connectToJoinServer>[0]): ReturnType<typeof connectToJoinServer> =>
      connectToJoinServer(read, this.#options.clock)
    await joinCluster(this.#pathOf(name), token, { ...this.#options, call })
  }

  /** The node's last advertised addresses. */
  async addresses(name: string): Promise<string[]> {
    return await new AdvertisedAddresses(new SystemDisk(), `${this.#folder}/${name}/addresses.json`).read()
  }

  #pathOf(name: string): string {
    return `${this.#folder}/${name}/trust`
  }
}

const passphraseName = 'passphrase'

export function passphraseFileIn(folder: string): string {
  return `${folder}/${passphraseName}`
}

/** @throws {Fault} `node-unknown` */
export function checkLocalName(name: string, names: readonly string[]): void {
  if (names.includes(name)) return
  throw new Fault('node-unknown', `Cannot find the local node "${name}": there are ${names.join(', ')}`, {
    hint: 'Name one of these.',
  })
}
