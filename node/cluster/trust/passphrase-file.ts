// Writes a generated passphrase to an owner-only file.
import { dirname } from 'node:path'
import { makePassphrase } from './passphrase.ts'
import type { DurableDisk } from '../../../runtime/contracts/disk.ts'

/**
 * Generates a passphrase and durably writes it to a new file.
 * @throws {Fault} `disk-failed`
 */
export async function writePassphrase(path: string, disk: DurableDisk): Promise<string> {
  const passphrase = makePassphrase()
  const bytes = new TextEncoder().encode(`${passphrase}\n`)
  const file = await disk.open(path, 'create')
  try {
    for (let at = 0; at < bytes.byteLength;) at += await file.write(bytes.subarray(at), at)
    await file.sync()
  } finally {
    await file.close()
  }
  await disk.syncFolder(dirname(path))
  return passphrase
}
