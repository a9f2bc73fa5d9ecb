// Dependencies of the key management subcommands, and passphrase and token input.
import { AddressBook } from '../cluster/address-book.ts'
import { callDesk } from '../cluster/call-desk.ts'
import { Fault } from '../../runtime/fault.ts'
import { linesOf } from './lines.ts'
import { OwnAddresses } from '../cluster/own-addresses.ts'
import { passphraseFrom } from '../trust/passphrase.ts'
import { passphraseVariable } from './cluster-input.ts'
import { resolve } from 'node:path'
import { SystemDisk } from '../system-disk.ts'
import { SystemDurableDisk } from '../system-durable-disk.ts'
import { SystemPathGuard } from '../trust/path-guard.ts'
import { tokenCharactersMax } from '../trust/join-token.ts'
import { writePassphrase } from '../trust/passphrase-file.ts'
import { scryptPowerBounds } from '../trust/seal.ts'
import type { Clock } from '../../runtime/clock.ts'
import type { Disk, DurableDisk } from '../../runtime/disk.ts'
import type { JoinToken } from '../trust/join-token.ts'
import type { OpenCall } from '../cluster/call-desk.ts'
import type { PathGuard } from '../trust/path-guard.ts'
import type { TrustVerbOptions } from '../trust/cluster-verbs.ts'

export interface TrustDesk {
  readonly disk: Disk
  readonly durableDisk: DurableDisk
  readonly guard: PathGuard
  readonly clock: Clock
  /** Standard input. */
  readonly input: AsyncIterable<Uint8Array | string>
  /** The default passphrase file. */
  readonly passphraseFile: string | undefined
  call(token: JoinToken): Promise<OpenCall>
  /** The scrypt cost for new folders; see `scryptPowerDefault`. */
  readonly scryptPower?: number
}

export function systemTrustDesk(
  clock: Clock,
  {
    stdin,
    env,
  }: {
    readonly stdin: AsyncIterable<Uint8Array | string>
    readonly env: Readonly<Record<string, string | undefined>>
  },
): TrustDesk {
  const { [passphraseVariable]: passphraseFile } = env
  return {
    disk: new SystemDisk(),
    durableDisk: new SystemDurableDisk(),
    guard: new SystemPathGuard(),
    clock,
    input: stdin,
    passphraseFile: passphraseFile === '' ? undefined : passphraseFile,
    call: (token) => callDesk(token, clock),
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
export async function keyOptions(desk: TrustDesk, input: KeyInput): Promise<TrustVerbOptions> {
  const { disk, durableDisk, guard, clock, scryptPower } = desk
  const passphraseFile = input.passphraseFile ?? desk.passphraseFile
  const passphrase = await passphraseFrom({ passphraseFile }, disk, guard)
  return { disk: durableDisk, guard, clock, passphrase, scryptPower }
}

/**
 * Runs a task with an existing or generated passphrase. A generated file is removed if the task fails.
 * @throws {Fault} `argument-invalid` if both are requested · `disk-failed` if the file exists
 */
export async function withNewKey<T>(
  desk: TrustDesk,
  input: NewKeyInput,
  run: (options: TrustVerbOptions) => Promise<T>,
): Promise<T> {
  const { makePassphrase: made, passphraseFile } = input
  if (made === undefined) return await run(await keyOptions(desk, input))
  if (passphraseFile !== undefined) throw bothGiven()
  const { durableDisk, guard, clock } = desk
  // A generated passphrase has high entropy, so a costly KDF would only slow down startup.
  const [scryptPower] = scryptPowerBounds
  const file = resolve(made)
  const passphrase = await writePassphrase(file, durableDisk)
  try {
    return await run({ disk: durableDisk, guard, clock, passphrase, scryptPower })
  } catch (fault) {
    await durableDisk.remove(file)
    throw fault
  }
}

export interface TokenInput {
  readonly token: string | undefined
  readonly tokenFile: string | undefined
}

/** The text of a token: from the command line, a file or, for `-`, the pipe. @throws {Fault} `argument-missing` `file-unreadable` */
export async function tokenFrom(desk: TrustDesk, { token, tokenFile }: TokenInput): Promise<string> {
  if ((token === undefined) === (tokenFile === undefined)) throw oneToken()
  if (tokenFile !== undefined) return (await desk.disk.read(tokenFile, tokenCharactersMax * 2)).trim()
  if (token !== '-') return token ?? ''
  for await (const line of linesOf(desk.input)) if (line.trim() !== '') return line.trim()
  throw oneToken()
}

/** The folder's known peers. */
export async function bookOf(desk: TrustDesk, folder: string): Promise<AddressBook> {
  const book = new AddressBook(desk.disk, `${folder}/peers.json`)
  await book.open()
  return book
}

/** The node's last recorded addresses. */
export async function addressesOf(desk: TrustDesk, folder: string): Promise<string[]> {
  return await new OwnAddresses(desk.disk, `${folder}/addresses.json`).read()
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
