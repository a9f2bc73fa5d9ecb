// Writes a note's changes into the file that holds it, and leaves the rest of that file as it was.
import { isDeepStrictEqual } from 'node:util'
import { isMap, isScalar, isSeq, parseDocument } from 'yaml'
import { editsBetween } from '../merge/edits.ts'
import { contentOf, defaultTitle } from '../store/node-state.ts'
import { setPageProperty } from './logseq.ts'
import { matterOf, readMarkdown, writeYaml } from './markdown.ts'
import { operationsOf } from './record.ts'
import { bytesOf, idOf, stateOf } from './source-file.ts'
import { storedText, encodeLike } from './stored-text/stored-text.ts'
import type { ParsedNode } from 'yaml'
import type { ExportedNode } from './record.ts'
import type { Source } from './source-file.ts'

/** Undefined if the patched file would not import as the node. Its code page is kept if the text fits it. */
export function patchMarkdown(node: ExportedNode, source: Source): Buffer | undefined {
  const original = nodeOf(source)
  if (isDeepStrictEqual(original, node)) return bytesOf(source)
  const pathId = idOf(source.file ?? '')
  const raw = storedText(bytesOf(source))
  const content = raw.replace(/\r\n?/g, '\n')
  let head = content.slice(0, content.length - original.text.length)
  const isPage = source.isLogseq === true && !/^\n*---/.test(head)
  const [before, after] = [matterOf(original, pathId), matterOf(node, pathId)]
  for (const key of Object.keys({ ...before, ...after })) {
    if (isDeepStrictEqual(before[key], after[key])) continue
    const value = key === 'title' && isPage ? (after[key] ?? defaultTitle(pathId)) : after[key]
    head = isPage ? setPageProperty(head, key, value) : setYamlKey(head, key, value)
  }
  if (head !== '' && node.text !== '' && !head.endsWith('\n')) head += '\n'
  const isFaithful = isDeepStrictEqual(
    nodeOf({ ...source, content: head + node.text, encoding: 'utf8' }),
    node,
  )
  return isFaithful ? encodeNote(source, head + node.text) : undefined
}

/** Gives a text the byte order mark, line endings and code page of `source`. */
export function encodeNote(source: Source, text: string): Buffer {
  const mark = source.content?.startsWith('\ufeff') === true ? '\ufeff' : ''
  const laidOut = mark + withLineEndingsOf(storedText(bytesOf(source)), text)
  return encodeLike(bytesOf(source), laidOut) ?? Buffer.from(laidOut)
}

export function nodeOf(source: Source): ExportedNode {
  const [put, ...links] = operationsOf(
    readMarkdown(idOf(source.file ?? ''), storedText(bytesOf(source)), source),
  )
  const edges = links.flatMap((link) =>
    link.op === 'put' ? [] : { type: link.type, to: link.to, properties: link.properties ?? {} },
  )
  return { ...contentOf(put?.op === 'put' ? put.id : '', stateOf(source)), edges }
}

/** Replaces the lines of one top-level key. Undefined removes it. */
function setYamlKey(head: string, key: string, value: unknown): string {
  const [, opening = '---\n', yaml = '', closing = '---\n'] = /^(\n*---.*\n)([^]*?)(.+\n?)$/.exec(head) ?? []
  const { contents } = parseDocument(yaml, { uniqueKeys: false })
  const pair = isMap(contents)
    ? contents.items.findLast((item) => isScalar(item.key) && String(item.key.value) === key)
    : undefined
  const replaced = pair?.value && withQuotedTexts(yaml, pair.value, value)
  if (typeof replaced === 'string') return opening + replaced + closing
  const start = pair?.key.range[0] ?? yaml.length
  const end = pair === undefined ? start : yaml.indexOf('\n', (pair.value ?? pair.key).range[1] - 1) + 1
  return (
    opening +
    yaml.slice(0, start) +
    (value === undefined ? '' : writeYaml({ [key]: value })) +
    yaml.slice(end) +
    closing
  )
}

/** Keeps the layout and comments if only quoted texts change, as links do. */
function withQuotedTexts(yaml: string, node: ParsedNode, value: unknown): string | undefined {
  const [items, values] = isSeq(node) ? [node.items, value] : [[node], [value]]
  if (!Array.isArray(values) || values.length !== items.length) return undefined
  let result = yaml
  for (const [index, item] of [...items.entries()].toReversed()) {
    const text: unknown = values[index]
    if (!isScalar(item)) return undefined
    if (item.value === text) continue
    if (typeof text !== 'string' || item.type?.startsWith('QUOTE') !== true) return undefined
    result = result.slice(0, item.range[0]) + JSON.stringify(text) + result.slice(item.range[1])
  }
  return result
}

const linesOf = (content: string): string[] => content.match(/[^\r\n]*(?:\r\n?|\n)|[^\r\n]+/g) ?? []

/** Unchanged lines keep their line ending, and the others get the file's first one. */
function withLineEndingsOf(raw: string, text: string): string {
  if (!raw.includes('\r')) return text
  const ending = /\r\n?|\n/.exec(raw)?.[0] ?? '\n'
  let lines = linesOf(raw)
  const edits = editsBetween(linesOf(raw.replace(/\r\n?/g, '\n')), linesOf(text))
  for (const { start, end, tokens } of edits.toReversed())
    lines = lines.toSpliced(start, end - start, tokens.join('').replaceAll('\n', ending))
  return lines.join('')
}
