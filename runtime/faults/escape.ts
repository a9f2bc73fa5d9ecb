// Escapes and truncates untrusted text for single-line display.

/**
 * Control, format (bidi, zero-width), surrogate, private-use and unassigned characters, and all separators except
 * space.
 */
const unprintable = /[\p{C}\p{Zl}\p{Zp}]|(?! )\p{Zs}/u
const plain = /^[ -~]*$/

/**
 * Escapes unprintable characters as `\n`, `\t`, `\r` or `\u{202e}` and truncates with `…`. For display only: it is
 * not reversible and leaves quotes, backslashes and HTML unchanged.
 * @param max characters (UTF-16 units) of the result, at least 1
 */
export function escapeText(text: string, max: number): string {
  if (text.length <= max && (plain.test(text) || !unprintable.test(text))) return text
  let all = ''
  let cut = ''
  // No character gets shorter by being escaped, so nothing beyond the first `max` units can be shown.
  for (const character of text.slice(0, max + 1)) {
    all += unprintable.test(character) ? escapeCharacter(character) : character
    if (all.length < max) cut = all
    if (all.length > max) return `${cut}…`
  }
  return all
}

/** One character in ASCII. */
export function escapeCharacter(character: string): string {
  switch (character) {
    case '\n':
      return String.raw`\n`
    case '\r':
      return String.raw`\r`
    case '\t':
      return String.raw`\t`
  }
  return `\\u{${(character.codePointAt(0) ?? 0).toString(16).padStart(4, '0')}}`
}

/** One step of a path to a property in a message: `.name` or `["other name"]`. */
export function keyStep(key: PropertyKey): string {
  const text = escapeText(String(key), 40)
  if (typeof key === 'symbol') return `[${text}]`
  return /^[A-Za-z_]\w*$/.test(text) ? `.${text}` : `["${text}"]`
}
