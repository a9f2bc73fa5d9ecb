// Reads typed JSON and saves files.
import json5 from 'json5'

/** Parses JSON5. Blank text is undefined. */
export function parseJson(text: string): unknown {
  return text.trim() === '' ? undefined : json5.parse(text)
}

export function download(name: string, content: string | Blob): void {
  const url = URL.createObjectURL(new Blob([content]))
  Object.assign(document.createElement('a'), { href: url, download: name }).click()
  setTimeout(() => URL.revokeObjectURL(url), 10_000)
}
