// Reads and writes notes with YAML front matter. The key `troupe` holds what plain Markdown cannot express.
import { isPair, isScalar, parseDocument, stringify, visit } from 'yaml'
import { defaultTitle } from '../store/node-state.ts'
import { isRecord, messageOf } from '../validation.ts'
import { isAmbiguousNumber } from './record.ts'
import type { ExportedNode, Row } from './record.ts'

const reserved = new Set(['title', 'type', 'tags', 'troupe'])
const nameKeys = new Set<unknown>(['title', 'type', 'tags', 'aliases', 'alias'])

export function readMarkdown(id: string, source: string): Row {
  const content = source.replace(/\r\n?/g, '\n')
  const [block = '', yaml = ''] =
    /^\n*---[ \t]*\n((?:[^\n]*\n)*?)(?:---|\.\.\.)[ \t]*(?:\n|$)/.exec(content) ?? []
  const matter = parseFrontMatter(yaml) ?? {}
  // Prose between two horizontal rules is not front matter.
  if (!isRecord(matter)) return { id, text: content }
  const { tags, troupe, ...properties } = matter
  const extra = isRecord(troupe) ? troupe : {}
  const row: Row = {
    id,
    text: content.slice(block.length),
    tags: Array.isArray(tags) ? tags.map(withoutHash) : tags,
  }
  for (const key of ['title', 'type']) {
    if (typeof properties[key] === 'object' || properties[key] === '') continue
    row[key] = properties[key]
    delete properties[key]
  }
  return { ...row, ...extra, properties: { ...properties, ...(extra['properties'] as Row | undefined) } }
}

/** `pathId` is the ID that the file's path implies. */
export function writeMarkdown(
  { id, type, title, text, tags, properties, attachments, edges }: ExportedNode,
  pathId: string,
): string {
  const entries = Object.entries(properties)
  const troupe = withoutEmpty({
    id: id === pathId ? undefined : id,
    title: title === '' ? title : undefined,
    text: text.includes('\r') || text.includes('\0') ? text : undefined,
    tags: tags.some((tag) => tag.startsWith('#')) ? tags : undefined,
    properties: Object.fromEntries(entries.filter(([name]) => reserved.has(name))),
    attachments,
    edges,
  })
  const matter = {
    ...withoutEmpty({
      title: title === defaultTitle(id) ? undefined : title || undefined,
      type: type === 'note' ? undefined : type,
      tags,
      troupe,
    }),
    ...Object.fromEntries(entries.filter(([name]) => !reserved.has(name))),
  }
  if (Object.keys(matter).length === 0 && !/^(\n*---|\ufeff)/.test(text)) return text
  return `---\n${stringify(matter, { blockQuote: false, lineWidth: 0, doubleQuotedAsJSON: true })}---\n${text.replaceAll('\0', '')}`
}

function parseFrontMatter(yaml: string): unknown {
  try {
    const document = parseDocument(yaml, { logLevel: 'error', uniqueKeys: false })
    if (document.errors[0] !== undefined) throw document.errors[0]
    visit(document, {
      Scalar(_, scalar, path) {
        const { value, source = '' } = scalar
        const key = path.find(isPair)?.key
        const isName = isScalar(key) && nameKeys.has(key.value)
        if (
          typeof value === 'number' &&
          String(value) !== source &&
          (isName || !isPlainNumber(source, value))
        )
          scalar.value = source
      },
    })
    return document.toJS()
  } catch (cause) {
    throw new Error(`its front matter is not valid YAML: ${messageOf(cause).split(':\n')[0]}`, { cause })
  }
}

/** False for text whose conversion may change its meaning, such as 1.250, 0123, 0x1F or a 64-bit ID. */
function isPlainNumber(source: string, value: number): boolean {
  const isDecimal = /^[+-]?(0|[1-9]\d*)?(\.\d*)?(e[+-]?\d+)?$/i.test(source)
  const isExact = /[.e]/i.test(source) ? Number.isFinite(value) : Number.isSafeInteger(value)
  return isDecimal && isExact && !isAmbiguousNumber(source)
}

function withoutHash(tag: unknown): unknown {
  return typeof tag === 'string' ? tag.replace(/^#/, '') : tag
}

function withoutEmpty(fields: Record<string, string | object | undefined>): Row {
  return Object.fromEntries(
    Object.entries(fields).filter(
      ([, value]) => typeof value === 'string' || Object.keys(value ?? {}).length > 0,
    ),
  )
}
