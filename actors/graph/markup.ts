// Finds links and tags in Markdown. The browser uses this module too.
export interface WikiLink {
  readonly target: string
  readonly heading?: string | undefined
  readonly alias?: string | undefined
}

/** Names and tags match regardless of case and Unicode composition. */
export const fold = (name: string): string => name.normalize('NFC').toLowerCase()

/** Parses the inside of `[[target#heading|alias]]`. Tables escape the bar. */
export function parseWikiLink(inside: string): WikiLink {
  const [destination = '', alias] = inside.split(/\\?\|/)
  const [target = '', ...headings] = destination.split('#')
  return {
    target: target.trim().replace(/\.(md|markdown)$/i, ''),
    heading: headings.join('#') || undefined,
    alias: alias?.trim(),
  }
}

/** Returns undefined for a URL with a scheme. */
export function parseLocalLink(url: string): WikiLink | undefined {
  if (/^([a-z][\w+.-]*:|\/\/)/i.test(url)) return undefined
  try {
    return parseWikiLink(decodeURIComponent(url))
  } catch {
    return parseWikiLink(url)
  }
}

export function findLinks(text: string): WikiLink[] {
  if (!text.includes('[')) return []
  const pattern = /(?<!\\)\[\[([^[\]\n]{1,1024})\]\]|\]\((?:<([^<>\n]{1,1024})>|([^()\s]{1,1024}))/g
  return [...withoutCode(text).matchAll(pattern)].flatMap(([, wiki, bracketed, url]) => {
    const link = wiki === undefined ? parseLocalLink(bracketed ?? url ?? '') : parseWikiLink(wiki)
    return link?.target ? link : []
  })
}

export function findTags(text: string): string[] {
  if (!text.includes('#')) return []
  const tags =
    withoutCode(text).match(/(?<=(?:^|[\s、。，])#)[\p{L}\p{M}\p{N}\p{Extended_Pictographic}_/-]{1,200}/gu) ??
    []
  return [...new Set(tags)].filter((tag) => /\D/.test(tag))
}

function withoutCode(text: string): string {
  let fence: string | undefined
  const lines = text.split('\n').filter((line) => {
    const marker = /^[\s>]*(`{3,}(?=[^`]*$)|~{3,})/.exec(line)?.[1]
    if (fence === undefined) fence = marker
    else if (marker?.startsWith(fence) === true) fence = undefined
    return fence === undefined && marker === undefined
  })
  return lines.join('\n').replace(/`[^`\n]+`/g, ' ')
}
