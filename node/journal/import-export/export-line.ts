// The JSON Lines export format: a header, one line per record or wake time, and a trailer.
import { Fault } from '../../../runtime/faults/fault.ts'
import { isJournalId } from '../../../runtime/durable/keys/key-archive.ts'
import { escapeText } from '../../../runtime/faults/escape.ts'
import { jsonOfBody } from './commit-json.ts'
import type { CommitCodec } from '../../../runtime/contracts/commit.ts'
import type { JournalRecord, RecordKind } from '../../../runtime/contracts/journal.ts'

/** Incremented on incompatible changes. */
export const exportFormat = 1
/** Characters in a line of a journal export: five times the largest record in base64. */
export const exportLineMax = 134_217_728

/** The first line. */
export interface ExportHead {
  readonly format: number
  readonly node: string | null
  readonly cluster: string | null
  readonly at: string
  /** The journal's tip as the export began: records from there on are not in it. */
  readonly tip: number
  /** Which actors; null for all. */
  readonly actors: string | null
}

/** One record. */
export interface RecordLine {
  readonly id: string
  readonly seq: number
  readonly epoch: number
  readonly kind: RecordKind
  readonly atMs: number
  readonly position: number
  readonly tags: readonly string[]
  /** The commit as exact JSON; undefined if `body` is set. */
  readonly commit: unknown
  readonly body: Uint8Array | undefined
}

/** The trailer. */
export interface ExportEnd {
  /** Lines before it. */
  readonly lines: number
  readonly records: number
  /** Checksum of all preceding bytes, as eight hexadecimal digits. */
  readonly crc32: string
}

export type ExportLine =
  | { readonly is: 'head'; readonly head: ExportHead }
  | { readonly is: 'wake'; readonly id: string; readonly wakeMs: number }
  | { readonly is: 'record'; readonly record: RecordLine }
  | { readonly is: 'end'; readonly end: ExportEnd }

export function headText(head: ExportHead): string {
  return JSON.stringify({ troupe: 'journal', ...head })
}

export function wakeText(id: string, wakeMs: number): string {
  return JSON.stringify({ wake: id, at: formatTime(wakeMs) })
}

export function recordText(record: JournalRecord, codec: CommitCodec): string {
  const { id, seq, epoch, kind, atMs, position, tags, body } = record
  const front = {
    id,
    seq,
    epoch,
    kind,
    at: formatTime(atMs),
    position,
    ...(tags.length === 0 ? {} : { tags }),
  }
  const said = commitText(body, codec)
  return `${JSON.stringify(front).slice(0, -1)},${said ?? `"body":"${base64(body)}"`}}`
}

export function endText(end: ExportEnd): string {
  return JSON.stringify({ end: true, ...end })
}

/** The commit as JSON; undefined if it must be exported as bytes. */
function commitText(body: Uint8Array, codec: CommitCodec): string | undefined {
  if (body.byteLength === 0) return undefined
  try {
    const text = `"commit":${JSON.stringify(jsonOfBody(codec, body))}`
    return text.length < exportLineMax / 2 ? text : undefined
  } catch {
    // Undecodable bodies are preserved as bytes.
    return undefined
  }
}

function base64(body: Uint8Array): string {
  return Buffer.from(body.buffer, body.byteOffset, body.byteLength).toString('base64')
}

/** Uses an ISO date if that is lossless. */
function formatTime(ms: number): string | number {
  const isDate = Number.isInteger(ms) && ms > 0 && ms < 253_402_300_800_000
  return isDate ? new Date(ms).toISOString() : ms
}

/**
 * Reads one line.
 * @param number from 1
 * @throws {Fault} `export-malformed` with the line
 */
export function parseLine(text: string, number: number): ExportLine {
  const fields = new Fields(text, number)
  if (fields.has('id')) return { is: 'record', record: recordOf(fields) }
  if (fields.has('wake')) return { is: 'wake', id: fields.path('wake'), wakeMs: fields.time('at') }
  if (fields.has('end')) {
    const end = {
      lines: fields.count('lines'),
      records: fields.count('records'),
      crc32: fields.text('crc32', /^[\da-f]{8}$/),
    }
    return { is: 'end', end }
  }
  return { is: 'head', head: headOf(fields) }
}

function headOf(fields: Fields): ExportHead {
  fields.text('troupe', /^journal$/)
  const format = fields.count('format')
  if (format > exportFormat) {
    throw new Fault(
      'export-newer',
      `Cannot read the export: it has format ${format}, and this version knows ${exportFormat}`,
      { hint: 'Import it with the version that has written it, or a newer one.' },
    )
  }
  return {
    format,
    node: fields.textOrNull('node'),
    cluster: fields.textOrNull('cluster'),
    at: fields.text('at'),
    tip: fields.count('tip'),
    actors: fields.textOrNull('actors'),
  }
}

function recordOf(fields: Fields): RecordLine {
  const hasBody = fields.has('body')
  if (hasBody === fields.has('commit')) fields.refuse('id', 'exactly one of "commit" and "body" is required')
  return {
    id: fields.path('id'),
    seq: fields.count('seq'),
    epoch: fields.count('epoch'),
    kind: fields.kind(),
    atMs: fields.time('at'),
    position: fields.count('position'),
    tags: fields.has('tags') ? fields.texts('tags') : [],
    commit: fields.get('commit'),
    body: hasBody ? fields.bytes('body') : undefined,
  }
}

const kinds: readonly string[] = ['commit', 'whole', 'snapshot', 'end'] satisfies RecordKind[]

/** Validating accessors for the fields of one line. */
class Fields {
  readonly #text: string
  readonly #number: number
  readonly #fields: Readonly<Record<string, unknown>>

  constructor(text: string, number: number) {
    this.#text = text
    this.#number = number
    const parsed = this.#parsed()
    if (typeof parsed !== 'object' || parsed === null || Array.isArray(parsed)) {
      throw malformed(number, 1, 'expected a JSON object')
    }
    this.#fields = parsed as Record<string, unknown>
  }

  #parsed(): unknown {
    try {
      return JSON.parse(this.#text)
    } catch (error) {
      // The parser's message has the position, or quotes the text around it.
      throw malformed(this.#number, undefined, escapeText((error as Error).message, 200))
    }
  }

  has(name: string): boolean {
    return Object.hasOwn(this.#fields, name)
  }

  get(name: string): unknown {
    return this.has(name) ? this.#fields[name] : undefined
  }

  text(name: string, pattern: RegExp = /^/): string {
    const value = this.get(name)
    return typeof value === 'string' && pattern.test(value) ? value : this.#wrong(name)
  }

  textOrNull(name: string): string | null {
    const value = this.get(name)
    return value === null ? null : this.text(name)
  }

  path(name: string): string {
    const value = this.text(name)
    return isJournalId(value) ? value : this.#wrong(name)
  }

  texts(name: string): readonly string[] {
    const value = this.get(name)
    return Array.isArray(value) && value.every((one) => typeof one === 'string') ? value : this.#wrong(name)
  }

  count(name: string): number {
    const value = this.get(name)
    return Number.isSafeInteger(value) && (value as number) >= 0 ? (value as number) : this.#wrong(name)
  }

  time(name: string): number {
    const value = this.get(name)
    if (typeof value === 'number') return value >= 0 ? value : this.#wrong(name)
    const ms = Date.parse(this.text(name, /^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d\.\d{3}Z$/))
    return Number.isNaN(ms) ? this.#wrong(name) : ms
  }

  kind(): RecordKind {
    const value = this.text('kind')
    return kinds.includes(value) ? (value as RecordKind) : this.#wrong('kind')
  }

  bytes(name: string): Uint8Array {
    const value = this.text(name)
    const isBase64 = value.length % 4 === 0 && /^[A-Za-z\d+/]*={0,2}$/.test(value)
    return isBase64 ? Uint8Array.from(Buffer.from(value, 'base64')) : this.#wrong(name)
  }

  #wrong(name: string): never {
    return this.refuse(name, this.has(name) ? `"${name}" is invalid` : `"${name}" is missing`)
  }

  refuse(name: string, what: string): never {
    throw malformed(this.#number, columnOf(this.#text, name), what)
  }
}

/** Metadata fields precede the commit, so the first match is the right one. */
export function columnOf(text: string, name: string): number {
  return Math.max(0, text.indexOf(`"${name}":`)) + 1
}

/** The fault of one line. */
export function malformed(line: number, column: number | undefined, what: string): Fault {
  const place = column === undefined ? '' : `, column ${column}`
  return new Fault('export-malformed', `Cannot read line ${line} of the export${place}: ${what}`, {
    hint: 'Give an unchanged file of "troupe journal export". A file of "troupe export" is read by "troupe import".',
    details: { line, column },
  })
}
