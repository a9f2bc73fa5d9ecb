// Reads and writes the names and `key:: value` properties of Logseq pages.
import { defaultTitle } from '../store/node-state.ts'
import type { Row } from './record.ts'

const propertyLines = /^(?:[^\s:]+::(?: .*)?(?:\n|$))+\n?/
const ordinals: Record<string, string> = { one: 'st', two: 'nd', few: 'rd' }

/** Splits off the properties at the top of a page. */
export function readPageProperties(content: string): { block: string; matter: Row } | undefined {
  const block = propertyLines.exec(content)?.[0]
  if (block === undefined) return undefined
  const entries = [...block.matchAll(/^([^\s:]+)::(.*)$/gm)].map(
    ([, key = '', value = '']): [string, unknown] => [key, valueOf(key, value.trim())],
  )
  return { block, matter: Object.fromEntries(entries) }
}

/** Undefined removes the property. */
export function setPageProperty(block: string, key: string, value: unknown): string {
  const lines = block.split('\n').filter((line) => line !== '')
  const index = lines.findIndex((line) => line.startsWith(`${key}::`))
  const added = value === undefined ? [] : [`${key}:: ${[value].flat().map(String).join(', ')}`]
  const changed = index < 0 ? [...lines, ...added] : lines.toSpliced(index, 1, ...added)
  return changed.length === 0 ? '' : changed.join('\n') + (/\n+$/.exec(block)?.[0] ?? '\n\n')
}

export const configId = 'logseq/config.edn'

/** Reads the format of days' titles from the text of `config.edn`, in which a semicolon starts a comment. */
export function dayFormatOf(config: string): string | undefined {
  return /^[^;\n]*:(?:journal\/page-title-format|date-formatter)\s+"([^"\n]{1,100})"/m.exec(config)?.[1]
}

/** Undefined unless the ID is a journal's. */
export function dayTitle(id: string, format: string): string | undefined {
  const [, year, month = '', day = ''] = /^journals\/(\d{4})_(\d\d)_(\d\d)$/.exec(id) ?? []
  const date = new Date(`${year}-${month}-${day}`)
  if (year === undefined || Number.isNaN(date.getTime())) return undefined
  return format.replaceAll(/'([^']*)'|do|y+|M+|d+|E+/g, (token, quoted: string | undefined) => {
    const width = token.length < 4 ? 'short' : 'long'
    if (quoted !== undefined) return quoted
    if (token === 'do')
      return `${Number(day)}${ordinals[new Intl.PluralRules('en', { type: 'ordinal' }).select(Number(day))] ?? 'th'}`
    if (token[0] === 'y') return token === 'yy' ? year.slice(2) : year
    if (token[0] === 'd') return token === 'd' ? String(Number(day)) : day
    if (/^MM?$/.test(token)) return token === 'M' ? String(Number(month)) : month
    return date.toLocaleDateString('en-US', {
      [token[0] === 'E' ? 'weekday' : 'month']: width,
      timeZone: 'UTC',
    })
  })
}

/** `a___b` is the page `a/b`, and a journal is named by its date in Logseq's default format. */
export function pageTitle(id: string): string {
  const day = dayTitle(id, 'MMM do, yyyy')
  if (day !== undefined) return day
  const name = defaultTitle(id).replaceAll('___', '/')
  try {
    return decodeURIComponent(name)
  } catch {
    return name
  }
}

/** An Org page is kept as a file, under the title by which other pages link to it. */
export function orgTitle(id: string, bytes: Buffer): string {
  const declared = /^#\+title: *(\S.*)/im.exec(bytes.toString('utf8', 0, 1_000))?.[1]
  return declared?.trim() ?? pageTitle(id.slice(0, -'.org'.length))
}

function valueOf(key: string, text: string): unknown {
  if (key === 'alias' || key === 'tags') {
    const items = text.matchAll(/#?\[\[(.+?)\]\]|#?([^,\s][^,]*)/g)
    return [...items].map(([, linked, plain = '']) => linked ?? plain.trim())
  }
  if (text === 'true' || text === 'false') return text === 'true'
  return /^(0|-?[1-9]\d{0,14})$/.test(text) ? Number(text) : text || null
}
