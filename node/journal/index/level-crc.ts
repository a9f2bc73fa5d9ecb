// The CRC-32C that LevelDB stores in its files. zlib has only CRC-32.

export const crcStart = -1

const table: Int32Array = Int32Array.from({ length: 256 }, (_, byte) => {
  let sum = byte
  for (let bit = 0; bit < 8; bit++) sum = (sum & 1) === 0 ? sum >>> 1 : (sum >>> 1) ^ 0x82f63b78
  return sum
})

export function addToCrc(sum: number, byte: number): number {
  return (table[(sum ^ byte) & 255] ?? 0) ^ (sum >>> 8)
}

/** LevelDB masks stored CRCs, so that data with embedded CRCs checksums well. */
export function storedCrc(sum: number): number {
  return (((~sum >>> 15) | (~sum << 17)) + 0xa282ead8) >>> 0
}
