// The CRC-32 prefix of index values.
import { crc32 } from 'node:zlib'
import { asBuffer } from './keys.ts'

export const checksumBytes = 4

/** Writes the checksum into the four reserved leading bytes. */
export function writeChecksum(value: Buffer): Uint8Array {
  value.writeUInt32BE(crc32(value.subarray(checksumBytes)), 0)
  return value
}

/** Returns the value, including its prefix, if the checksum matches. */
export function verifyChecksum(value: Uint8Array): Buffer | undefined {
  const bytes = asBuffer(value)
  if (bytes.length < checksumBytes) return undefined
  return crc32(bytes.subarray(checksumBytes)) === bytes.readUInt32BE(0) ? bytes : undefined
}
