// Reads and writes notes with YAML front matter. The key `troupe` holds what plain Markdown cannot express.
import { Scalar, isPair, isScalar, parseDocument, stringify, visit } from 'yaml'
import { isRecord, messageOf } from '../../shared/values.ts'
import { defaultTitle } from '../store/node-state.ts'
import { pageTitle, readPageProperties } from './logseq.ts'
import { isAmbiguousNumber, operationsOf } from './record.ts'
import type { ExportedNode, Row } from './record.ts'

const reserved = new Set(['title', 'type', 'tags', 'troupe'])
const nameKeys = new Set<unknown>(['title', 'type', 'tags', 'aliases', 'alias'])

interface ReadOptions {
  readonly isLogseq?: boolean
  readonly warn?: (message: string) => void
}

/** Front matter that cannot be read stays in the text, with a warning. */
export function readMarkdown(id: string, source: string, { isLogseq = false, warn }: ReadOptions): Row {
  const content = source.replace(/\r\n?/g, '\n')
  let row: Row
  try {
    row = readWithMatter(id, content, isLogseq)
    operationsOf({ ...row, text: '' })
  } catch (error) {
    warn?.(`the front matter is kept as text: ${messageOf(error).replace('Cannot update the graph: ', '')}`)
    row = { id, text: content }
  }
  return isLogseq ? { ...row, title: row['title'] ?? pageTitle(id) } : row
}

function readWithMatter(id: string, content: string, isLogseq: boolean): Row {
  const [yamlBlock = '', yaml = ''] =
    /^\n*---[ \t]*\n((?:[^\n]*\n)*?)(?:---|\.\.\.)[ \t]*(?:\n|$)/.exec(content) ?? []
  const page = isLogseq ? readPageProperties(content) : undefined
  const { block, matter } = page ?? { block: yamlBlock, matter: parseFrontMatter(yaml) ?? {} }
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
export function writeMarkdown(node: ExportedNode, pathId: string): string {
  const { text } = node
  const matter = matterOf(node, pathId)
  if (Object.keys(matter).length === 0 && !/^(\n*---|\ufeff)/.test(text)) return text
  return `---\n${writeYaml(matter)}---\n${text.replaceAll('\0', '')}`
}

export function writeYaml(matter: Row): string {
  return stringify(matter, { blockQuote: false, lineWidth: 0, doubleQuotedAsJSON: true })
}

export function matterOf(
  { id, type, title, text, tags, properties, attachments, edges }: ExportedNode,
  pathId: string,
): Row {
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
  return {
    ...withoutEmpty({
      title: title === defaultTitle(id) ? undefined : title || undefined,
      type: type === 'note' ? undefined : type,
      tags,
      troupe,
    }),
    ...Object.fromEntries(entries.filter(([name]) => !reserved.has(name))),
  }
}

function parseFrontMatter(yaml: string): unknown {
  try {
    const document = parseDocument(yaml, { logLevel: 'error', uniqueKeys: false })
    if (document.errors[0] !== undefined) throw document.errors[0]
    visit(document, {
      // A template's placeholder, such as {{date}}, is text, although YAML reads it as a map.
      Map(_, { range }) {
        const source = yaml.slice(range?.[0], range?.[1])
        return /^\{\{.*\}\}$/.test(source) ? new Scalar(source) : undefined
      },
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
    throw new Error(`it is not valid YAML: ${messageOf(cause).split(':\n')[0]}`, { cause })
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
