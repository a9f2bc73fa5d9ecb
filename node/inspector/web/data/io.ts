// Reads typed JSON and saves files.
import json5 from 'json5'

/** Parses JSON5. Blank text is undefined. */
export function parseJson(text: string): unknown {
  try {
    return text.trim() === '' ? undefined : json5.parse(text)
  } catch (error) {
    const { lineNumber, columnNumber } = error as { lineNumber?: number; columnNumber?: number }
    const hint = 'Put text in double quotes, such as "0171234".'
    throw Object.assign(new Error(`This is not JSON (line ${lineNumber}, column ${columnNumber})`), { hint })
  }
}

export function download(name: string, content: string | Blob): void {
  const url = URL.createObjectURL(new Blob([content]))
  Object.assign(document.createElement('a'), { href: url, download: name }).click()
  setTimeout(() => URL.revokeObjectURL(url), 10_000)
}
