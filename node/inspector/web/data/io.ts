// Reads typed JSON, and reads and saves files.
import json5 from 'json5'
import { roundingIn } from '../../../platform/json/exact-numbers.ts'

/** As in the console, a number that JavaScript would change is an error. */
export function refuseRounding(text: string): void {
  const problem = roundingIn(text)
  if (problem !== undefined) throw new Error(`Cannot use this value: ${problem}`)
}

/** Parses JSON5. Blank text is undefined. */
export function parseJson(text: string): unknown {
  refuseRounding(text)
  try {
    return text.trim() === '' ? undefined : json5.parse(text)
  } catch (error) {
    const { lineNumber, columnNumber } = error as { lineNumber?: number; columnNumber?: number }
    const hint = 'Put text in double quotes, such as "0171234".'
    throw Object.assign(new Error(`This is not JSON (line ${lineNumber}, column ${columnNumber})`), { hint })
  }
}

/** A file as the value of a command's parameter. */
export async function fileInput(file: File): Promise<{ name: string; base64: string }> {
  const bytes = new Uint8Array(await file.arrayBuffer())
  return { name: file.name, base64: btoa(Array.from(bytes, (byte) => String.fromCharCode(byte)).join('')) }
}

export function download(name: string, content: string | Blob): void {
  const url = URL.createObjectURL(new Blob([content]))
  Object.assign(document.createElement('a'), { href: url, download: name }).click()
  setTimeout(() => URL.revokeObjectURL(url), 10_000)
}
