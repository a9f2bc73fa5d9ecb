// Checks relative Markdown links and their heading anchors.
import { posix } from 'node:path'

/** Returns a file's text, an empty string for a directory, or undefined if the path does not exist. */
export type ReadPath = (path: string) => string | undefined

/** Lists the relative links of a page whose target file or heading does not exist. */
export function brokenLinks(page: string, read: ReadPath): string[] {
  const prose = withoutFences(read(page) ?? '').replaceAll(/`[^`\n]*`/g, '')
  const links = Array.from(prose.matchAll(/\]\(([^)\s]+)\)/g), (match) => match[1]!)
  return links.filter((link) => {
    if (/^[a-z]+:/.test(link)) return false
    const [file = '', anchor] = link.split('#')
    const target = read(file === '' ? page : posix.join(posix.dirname(page), file))
    return target === undefined || (anchor !== undefined && !anchorsOf(target).includes(anchor))
  })
}

function anchorsOf(text: string): string[] {
  return Array.from(withoutFences(text).matchAll(/^#+ (.*)$/gm), (match) =>
    match[1]!
      .toLowerCase()
      .replaceAll(/[^\w -]/g, '')
      .replaceAll(' ', '-'),
  )
}

function withoutFences(text: string): string {
  return text.replaceAll(/^ *```.*?^ *```$/gms, '')
}
