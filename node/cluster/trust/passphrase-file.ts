// Writes a generated passphrase to an owner-only file.
import { dirname } from 'node:path'
import { createFile } from '../../../runtime/contracts/disk-writes.ts'
import { makePassphrase } from './passphrase.ts'
import type { DurableDisk } from '../../../runtime/contracts/disk.ts'

/**
 * Generates a passphrase and durably writes it to a new file.
 * @throws {Fault} `disk-failed`
 */
export async function writePassphrase(path: string, disk: DurableDisk): Promise<string> {
  const passphrase = makePassphrase()
  await createFile(disk, path, new TextEncoder().encode(`${passphrase}\n`))
  await disk.syncFolder(dirname(path))
  return passphrase
}
