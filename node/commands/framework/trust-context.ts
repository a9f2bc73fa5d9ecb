// Dependencies of the key management subcommands, and passphrase and token input.
import { AddressBook } from '../../cluster/discovery/address-book.ts'
import { connectToJoinServer } from '../../cluster/trust/join/join-client.ts'
import { exists } from '../../platform/file-exists.ts'
import { Fault } from '../../../runtime/faults/fault.ts'
import { linesOf } from '../../platform/lines.ts'
import { AdvertisedAddresses } from '../../cluster/discovery/advertised-addresses.ts'
import { passphrasesFrom } from '../../cluster/trust/passphrase.ts'
import { passphraseVariable } from '../../cluster/trust/passphrase-variable.ts'
import { resolve } from 'node:path'
import { SystemDisk } from '../../platform/system/system-disk.ts'
import { SystemDurableDisk } from '../../platform/system/system-durable-disk.ts'
import { SystemPathGuard } from '../../cluster/trust/path-guard.ts'
import { tokenCharactersMax } from '../../cluster/trust/join/join-token.ts'
import { writePassphrase } from '../../cluster/trust/passphrase-file.ts'
import { scryptPowerBounds } from '../../cluster/trust/file-cipher.ts'
import type { Clock } from '../../../runtime/contracts/clock.ts'
import type { Disk, DurableDisk } from '../../../runtime/contracts/disk.ts'
import type { JoinToken } from '../../cluster/trust/join/join-token.ts'
import type { OpenJoinConnection } from '../../cluster/trust/join/join-client.ts'
import type { PathGuard } from '../../cluster/trust/path-guard.ts'
import type { TrustCommandOptions } from '../../cluster/trust/trust-commands.ts'

export interface TrustContext {
  readonly disk: Disk
  readonly durableDisk: DurableDisk
  readonly guard: PathGuard
  readonly clock: Clock
  /** Standard input. */
  readonly input: AsyncIterable<Uint8Array | string>
  /** The default passphrase file. */
  readonly passphraseFile: string | undefined
  call(token: JoinToken): Promise<OpenJoinConnection>
  /** The scrypt cost for new folders; see `scryptPowerDefault`. */
  readonly scryptPower?: number
}

export function systemTrustContext(
  clock: Clock,
  {
    stdin,
    env,
  }: {
    readonly stdin: AsyncIterable<Uint8Array | string>
    readonly env: Readonly<Record<string, string | undefined>>
  },
): TrustContext {
  const { [passphraseVariable]: passphraseFile } = env
  return {
    disk: new SystemDisk(),
    durableDisk: new SystemDurableDisk(),
    guard: new SystemPathGuard(),
    clock,
    input: stdin,
    passphraseFile: passphraseFile === '' ? undefined : passphraseFile,
    call: (token) => connectToJoinServer(token, clock),
  }
}

export interface KeyInput {
  readonly passphraseFile: string | undefined
}

/** For tasks that can generate a passphrase. */
export interface NewKeyInput extends KeyInput {
  readonly makePassphrase: string | undefined
}

/**
 * Options for opening a key folder.
 * @throws {Fault} `passphrase-invalid` `key-exposed` `file-unreadable`
 */
export async function keyOptions(trust: TrustContext, input: KeyInput): Promise<TrustCommandOptions> {
  const { disk, durableDisk, guard, clock, scryptPower } = trust
  const passphraseFile = input.passphraseFile ?? trust.passphraseFile
  const passphrases = await passphrasesFrom({ passphraseFile }, disk, guard)
  return { disk: durableDisk, guard, clock, ...passphrases, scryptPower }
}

/**
 * Runs a task with an existing or generated passphrase. If the task fails, a generated file is kept only if it
 * already protects the trust folder; a retry then reuses it.
 * @throws {Fault} `argument-invalid` if both are requested · `disk-failed` if the file exists
 */
export async function withNewKey<T>(
  trust: TrustContext,
  input: NewKeyInput & { readonly folder: string },
  run: (options: TrustCommandOptions) => Promise<T>,
): Promise<T> {
  const { makePassphrase: made, passphraseFile } = input
  if (made === undefined) return await run(await keyOptions(trust, input))
  if (passphraseFile !== undefined) throw bothGiven()
  const { durableDisk, guard, clock } = trust
  // A generated passphrase has high entropy, so a costly KDF would only slow down startup.
  const [scryptPower] = scryptPowerBounds
  const file = resolve(made)
  const header = `${input.folder}/trust/cluster`
  const hadKeys = await exists(durableDisk, header)
  if (hadKeys && (await exists(durableDisk, file)))
    return await run(await keyOptions(trust, { passphraseFile: file }))
  const passphrase = await writePassphrase(file, durableDisk)
  try {
    return await run({ disk: durableDisk, guard, clock, passphrase, scryptPower })
  } catch (fault) {
    if (hadKeys || !(await exists(durableDisk, header))) await durableDisk.remove(file)
    throw fault
  }
}

export interface TokenInput {
  readonly token: string | undefined
  readonly tokenFile: string | undefined
}

/** The text of a token: from the command line, a file or, for `-`, the pipe. @throws {Fault} `argument-missing` `file-unreadable` */
export async function tokenFrom(trust: TrustContext, { token, tokenFile }: TokenInput): Promise<string> {
  if ((token === undefined) === (tokenFile === undefined)) throw oneToken()
  if (tokenFile !== undefined) return (await trust.disk.read(tokenFile, tokenCharactersMax * 2)).trim()
  if (token !== '-') return token ?? ''
  for await (const line of linesOf(trust.input)) if (line.trim() !== '') return line.trim()
  throw oneToken()
}

/** The folder's known peers. */
export async function openAddressBook(trust: TrustContext, folder: string): Promise<AddressBook> {
  const book = new AddressBook(trust.disk, `${folder}/peers.json`)
  await book.open()
  return book
}

/** The node's last recorded addresses. */
export async function addressesOf(trust: TrustContext, folder: string): Promise<string[]> {
  return await new AdvertisedAddresses(trust.disk, `${folder}/addresses.json`).read()
}

function bothGiven(): Fault {
  return new Fault('argument-invalid', 'Cannot use both --make-passphrase and --passphrase-file', {
    hint: 'Pass --make-passphrase for a new passphrase, or --passphrase-file for an existing one.',
  })
}

function oneToken(): Fault {
  return new Fault('argument-missing', 'Cannot join: exactly one token is required', {
    hint: 'Pass it as an argument, with --token-file FILE, or on stdin with -.',
  })
}
