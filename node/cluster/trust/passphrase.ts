// Reads and validates the passphrase from which a trust folder's key is derived.
import { readFile, stat } from 'node:fs/promises'
import { toBase64 } from '../../../runtime/base/bytes/text-encodings.ts'
import { Fault } from '../../../runtime/faults/fault.ts'
import { secretBytes } from '../../../transports/libp2p/identity/keys.ts'
import type { Disk } from '../../../runtime/contracts/disk.ts'
import type { PathGuard } from './path-guard.ts'

/** Characters in the shortest passphrase. A shorter one is too easy to guess. */
export const passphraseCharactersMin = 12
export const passphraseCharactersMax = 1_024

/** Set exactly one. */
export interface PassphraseOptions {
  readonly passphrase?: string | undefined
  /** Its first line is the passphrase; it must be private to its owner or read-only. It may be a link. */
  readonly passphraseFile?: string | undefined
}

/** @throws {Fault} `passphrase-invalid` none, both, or too short · `key-exposed` · `file-unreadable` */
export async function passphraseFrom(
  options: PassphraseOptions,
  disk: Disk,
  guard: PathGuard,
): Promise<string> {
  const { passphrase, passphraseFile } = options
  if (passphrase === undefined && passphraseFile === undefined) throw invalid('none was given')
  if (passphrase !== undefined && passphraseFile !== undefined) {
    throw invalid('give exactly one of a passphrase and a passphrase file')
  }
  const given = passphrase ?? (await readPassphrase(passphraseFile ?? '', disk, guard))
  checkPassphrase(given)
  return given
}

/**
 * Also returns the passphrase as version 0.1.0 read it: as UTF-8 whatever the encoding, with any byte order mark.
 * Folders made by that version are encrypted with it.
 * @throws {Fault} those of `passphraseFrom`
 */
export async function passphrasesFrom(
  options: PassphraseOptions,
  disk: Disk,
  guard: PathGuard,
): Promise<{ readonly passphrase: string; readonly legacyPassphrase?: string | undefined }> {
  const legacyPassphrase = await readLegacyPassphrase(options.passphraseFile)
  try {
    return { passphrase: await passphraseFrom(options, disk, guard), legacyPassphrase }
  } catch (error) {
    const isEncodingUnknown =
      Fault.is(error) && error.code === 'file-unreadable' && legacyPassphrase !== undefined
    if (!isEncodingUnknown) throw error
    return { passphrase: legacyPassphrase }
  }
}

/** @throws {Fault} `passphrase-invalid` */
export function checkPassphrase(text: string): void {
  const isFit = text.length >= passphraseCharactersMin && text.length <= passphraseCharactersMax
  if (!isFit) {
    throw invalid(
      `it has ${text.length} characters, not ${passphraseCharactersMin} to ${passphraseCharactersMax}`,
    )
  }
}

/** Generates 160 random bits. */
export function makePassphrase(): string {
  return toBase64(secretBytes(20), 'base64url')
}

async function readPassphrase(path: string, disk: Disk, guard: PathGuard): Promise<string> {
  await guard.check(path, 'secret')
  const text = await disk.read(path, passphraseCharactersMax * 4)
  return firstLine(text)
}

/** Undefined if the file is unreadable or too large. */
async function readLegacyPassphrase(path: string | undefined): Promise<string | undefined> {
  if (path === undefined) return undefined
  try {
    const state = await stat(path)
    if (!state.isFile() || state.size > passphraseCharactersMax * 4) return undefined
    return firstLine(await readFile(path, 'utf8'))
  } catch {
    return undefined
  }
}

function firstLine(text: string): string {
  return /^[^\r\n]*/.exec(text)?.[0] ?? ''
}

function invalid(reason: string): Fault {
  return new Fault('passphrase-invalid', `Cannot use the passphrase: ${reason}`, {
    hint: 'Give one with "--passphrase-file FILE", at best random: head -c 20 /dev/urandom | base64 > FILE.',
  })
}
