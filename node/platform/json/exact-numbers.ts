// Finds the numbers in JSON and JSON5 that parsing would change.

const hugeNumber = /\d{16}|\de\+?\d{3}|0x[\da-f]{14}/i
/** Strings and comments are matched so that their digits are skipped. */
const tokens = /"[^"\\]*(?:\\.[^"\\]*)*"|'[^'\\]*(?:\\.[^'\\]*)*'|\/\/[^\n]*|\/\*.*?\*\/|[\w$.+-]+/gs

/** An integer may be written exactly, or as JavaScript prints it. A fraction is expected to be approximate. */
export function isRounded(source: string): boolean {
  const digits = source.trim().replace(/^[+-]/, '')
  const value = Number(digits)
  if (!/^\.?\d/.test(digits) || !(value > Number.MAX_SAFE_INTEGER)) return false
  if (value === Infinity) return true
  return /^(?:\d+|0x[\da-f]+)$/i.test(digits) && digits !== String(value) && BigInt(digits) !== BigInt(value)
}

/** Says which number of valid JSON or JSON5 would be rounded, if any. */
export function roundingIn(text: string): string | undefined {
  if (!hugeNumber.test(text)) return undefined
  for (const [token] of text.matchAll(tokens))
    if (isRounded(token)) return `the number ${token.slice(0, 40)} would be rounded; send it as a string`
  return undefined
}
