// Recognizes a file by its first bytes.

/** The encoding that a byte order mark announces, or UTF-16 without one. */
export function unicodeEncoding(head: Uint8Array): 'utf-8' | 'utf-16le' | 'utf-16be' | undefined {
  const mark = markOf(head)
  if (mark.startsWith('efbbbf')) return 'utf-8'
  if (mark.startsWith('fffe')) return 'utf-16le'
  if (mark.startsWith('feff')) return 'utf-16be'
  // In Latin, Greek and Cyrillic UTF-16, every second byte is below 5.
  const sample = head.subarray(0, 512)
  const lowBytes = (parity: number): number =>
    sample.filter((byte, index) => byte < 5 && index % 2 === parity).length
  if (lowBytes(1) > sample.length / 3) return 'utf-16le'
  return lowBytes(0) > sample.length / 3 ? 'utf-16be' : undefined
}

/** Whether the bytes start a workbook, an archive, a PDF or an image. */
export function isBinaryFormat(head: Uint8Array): boolean {
  return /^(504b0304|d0cf11e0|1f8b|25504446|89504e47|ffd8ff)/.test(markOf(head))
}

function markOf(head: Uint8Array): string {
  return Array.from(head.subarray(0, 4), (byte) => byte.toString(16).padStart(2, '0')).join('')
}
