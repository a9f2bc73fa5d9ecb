// Council requests of untrusted nodes. A message is a version byte, a u32 length, a JSON header and a binary body.
import { commandBytesMax } from '../../../../runtime/cluster/raft/entry.ts'
import { isCount } from '../../../../runtime/base/predicates.ts'
import { storeLeaseMsMax, storeLeaseMsMin } from '../../../store-options.ts'
import { tryParseJson } from '../../../platform/json/parse-json.ts'
import type { LogEntry, LogPage } from '../council/council-backend.ts'

/** Differs from the first byte of every Raft message. */
const version = 0xa1
const prefixBytes = 5
const headerBytesMax = 16_384
/** A page ends at the first entry beyond this size, because it shares a connection's buffer with heartbeats. */
const pageBytes = 32_768
const uuid = /^[\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12}$/

export type ProxyRequest =
  /** The body is the command. */
  | { readonly type: 'propose'; readonly id: string }
  | { readonly type: 'page'; readonly applied: number }
  | { readonly type: 'snapshot'; readonly index: number; readonly offset: number }
  | { readonly type: 'heartbeat'; readonly member: number; readonly leaseMs: number }

export interface ProxyResult {
  readonly result?: unknown
  readonly body?: Uint8Array
  readonly error?: 'forbidden' | 'unavailable'
}

export interface ProxyMessage {
  /** Pairs a response with its request. */
  readonly number: number
  readonly header: Readonly<Record<string, unknown>>
  readonly body: Uint8Array
}

export function encodeMessage(
  number: number,
  header: object,
  body: Uint8Array = new Uint8Array(0),
): Uint8Array {
  const text = Buffer.from(JSON.stringify({ ...header, number }))
  const prefix = Buffer.alloc(prefixBytes, version)
  prefix.writeUInt32LE(text.length, 1)
  return Buffer.concat([prefix, text, body])
}

/** Copies the body. @returns undefined if the message is malformed */
export function decodeMessage(bytes: Uint8Array): ProxyMessage | undefined {
  const buffer = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength)
  if (buffer.length < prefixBytes || buffer[0] !== version) return undefined
  const end = prefixBytes + buffer.readUInt32LE(1)
  if (end > Math.min(buffer.length, headerBytesMax)) return undefined
  const header = Object(tryParseJson(buffer.toString('utf8', prefixBytes, end))) as Record<string, unknown>
  const { number } = header
  return isCount(number) ? { number, header, body: Buffer.from(buffer.subarray(end)) } : undefined
}

/** @returns undefined unless every field is valid for the statement that it is passed to */
export function parseRequest({ header, body }: ProxyMessage): ProxyRequest | undefined {
  const { type, id, applied, index, offset, member, leaseMs } = header
  if (type === 'propose' && typeof id === 'string' && uuid.test(id) && body.length <= commandBytesMax)
    return { type, id }
  if (type === 'page' && isCount(applied)) return { type, applied }
  if (type === 'snapshot' && isCount(index) && isCount(offset) && offset < 2 ** 30)
    return { type, index, offset }
  const isLease = isCount(leaseMs) && leaseMs >= storeLeaseMsMin && leaseMs <= storeLeaseMsMax
  return type === 'heartbeat' && isCount(member) && isLease ? { type, member, leaseMs } : undefined
}

type PageHeader = Omit<LogPage, 'entries'> & {
  readonly entries: readonly (readonly [index: number, id: string, bytes: number])[]
}

export function encodePage({ entries, ...indexes }: LogPage): ProxyResult {
  const sent: LogEntry[] = []
  let bytes = 0
  for (const entry of entries) {
    if (bytes >= pageBytes) break
    sent.push(entry)
    bytes += entry.command.length
  }
  const result: PageHeader = {
    ...indexes,
    entries: sent.map(({ index, id, command }) => [index, id, command.length]),
  }
  return { result, body: Buffer.concat(sent.map(({ command }) => command)) }
}

export function decodePage(result: unknown, body: Uint8Array): LogPage {
  const page = result as PageHeader
  let end = 0
  const entries = page.entries.map(([index, id, bytes]) => {
    end += bytes
    return { index, id, command: body.subarray(end - bytes, end) }
  })
  return { ...page, entries }
}
