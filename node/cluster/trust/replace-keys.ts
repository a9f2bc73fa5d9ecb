// Replaces what has leaked from a stopped node's trust folder: the cluster's authority, or the folder's passphrase.
import { existsSync } from 'node:fs'
import { readdir, rename, rm } from 'node:fs/promises'
import { dirname, sep } from 'node:path'
import { Fault } from '../../../runtime/faults/fault.ts'
import { TrustFolder } from './trust-folder.ts'
import { Trust, readAuthority } from './trust.ts'
import type { TrustCommandOptions } from './trust-commands.ts'

const sealedEnding = '.sealed'

/**
 * Trusts only a new authority from now on, so every other node must join again.
 * @throws {Fault} `folder-locked` `authority-missing`, and those of `TrustFolder.open`
 */
export async function replaceAuthority(path: string, options: TrustCommandOptions): Promise<void> {
  const folder = await TrustFolder.open(path, options)
  // The folder of an expired authority opens as of its last valid moment. Nothing connects meanwhile.
  const { endsMs = Infinity } = (await readAuthority(folder)) ?? {}
  await using trust = await Trust.open(folder, options.clock, Math.min(options.clock.wall(), endsMs - 1))
  for (const name of await folder.names('tokens')) await folder.remove(`tokens/${name}`)
  await trust.replaceAuthority()
}

/**
 * Encrypts a copy of the folder with the new passphrase, and swaps the two by renaming them. After a kill at any point, the
 * same call completes the change.
 * @throws {Fault} `folder-locked` `passphrase-invalid`, and those of `TrustFolder.open`
 */
export async function replacePassphrase(
  path: string,
  passphrase: string,
  options: TrustCommandOptions,
): Promise<void> {
  const [next, replaced] = [`${path}.next`, `${path}.replaced`]
  const newOptions = { ...options, passphrase, legacyPassphrase: undefined }
  if (!existsSync(path) && existsSync(replaced)) await rename(replaced, path)
  const folder = await TrustFolder.open(path, options).catch((error: unknown) => {
    if (Fault.is(error) && error.code === 'passphrase-wrong') return TrustFolder.open(path, newOptions)
    throw error
  })
  const lock = await folder.lock()
  try {
    for (const leftover of [next, replaced]) await rm(leftover, { recursive: true, force: true })
    await copySealedFiles(folder, await TrustFolder.make(next, folder.cluster, newOptions))
    await rename(path, replaced)
    await rename(next, path)
    await options.disk.syncFolder(dirname(path))
  } finally {
    await lock.release()
  }
  await rm(replaced, { recursive: true })
}

async function copySealedFiles(source: TrustFolder, target: TrustFolder): Promise<void> {
  const files = await readdir(source.path, { recursive: true })
  for (const file of files.filter((one) => one.endsWith(sealedEnding))) {
    const name = file.slice(0, -sealedEnding.length).replaceAll(sep, '/')
    const bytes = await source.read(name)
    if (bytes !== undefined) await target.write(name, bytes)
  }
}
