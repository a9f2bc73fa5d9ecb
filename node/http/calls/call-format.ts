// Recognizes the plainest HTTP form of an ask or tell, and writes its response. It refuses nothing: whatever it does
// not recognize in full goes unread to Node.js's parser, which cannot say where in a stream a request ended.
import { isUtf8 } from 'node:buffer'
import { STATUS_CODES } from 'node:http'
import { faultHeaders, statusOf } from '../fault-status.ts'
import { keepAliveMs } from '../http-options.ts'
import type { Fault } from '../../../runtime/fault.ts'

/** Bytes of a call's request line and headers. */
const headBytesMax = 8_192

export interface CallHead {
  readonly action: 'ask' | 'tell'
  /** Only those that affect the call. */
  readonly headers: Readonly<Record<string, string>>
}

export interface Call extends CallHead {
  readonly body: string
}

export interface CallResponse {
  readonly status: number
  /** The whole response, as it is written. */
  readonly text: string
}

const starts = ['ask', 'tell'].map((action) => `POST /api/v1/actors/${action} HTTP/1.1\r\n`)
const headerLine = /^([\w-]+): *([!-~](?:[ -~]*[!-~])?)$/
const passedHeaders = new Set([
  'host',
  'authorization',
  'idempotency-key',
  'x-forwarded-for',
  'traceparent',
  'tracestate',
  'baggage',
])
const never = /^(?!)/
/** Headers that change how a request is framed, decoded or authenticated, with the values that change nothing. */
const plainValues = new Map([
  ['content-length', /^\d{1,9}$/],
  ['content-type', /^(application\/(json|x-www-form-urlencoded)|text\/plain)(; ?charset=utf-8)?$/i],
  ['connection', /^keep-alive$/i],
  ...[
    'transfer-encoding',
    'content-encoding',
    'expect',
    'upgrade',
    'proxy-connection',
    'origin',
    'cookie',
  ].map((name) => [name, never] as const),
])

/** One per connection, whose requests mostly repeat their headers. */
export class CallReader {
  readonly #bodyBytesMax: number
  #lastText = ''
  #last: (CallHead & { readonly bodyBytes: number }) | undefined

  constructor(bodyBytesMax: number) {
    this.#bodyBytesMax = bodyBytesMax
  }

  /** A call must fill the bytes exactly, so pipelined requests are `other`. */
  read(bytes: Buffer): Call | 'incomplete' | 'other' {
    const end = bytes.indexOf('\r\n\r\n')
    if (end > headBytesMax) return 'other'
    if (end < 0) return bytes.length < headBytesMax && mayBeginCall(bytes) ? 'incomplete' : 'other'
    const text = bytes.toString('latin1', 0, end)
    if (text !== this.#lastText) [this.#lastText, this.#last] = [text, readHead(text)]
    if (this.#last === undefined || this.#last.bodyBytes > this.#bodyBytesMax) return 'other'
    const { action, headers, bodyBytes } = this.#last
    const body = bytes.subarray(end + 4)
    if (body.length < bodyBytes) return 'incomplete'
    return body.length === bodyBytes && isUtf8(body) ? { action, headers, body: body.toString() } : 'other'
  }
}

function mayBeginCall(bytes: Buffer): boolean {
  const text = bytes.toString('latin1')
  return starts.some((start) => start.startsWith(text) || text.startsWith(start))
}

function readHead(text: string): (CallHead & { readonly bodyBytes: number }) | undefined {
  const form = starts.findIndex((start) => text.startsWith(start))
  if (form < 0) return undefined
  const headers: Record<string, string> = {}
  const seen = new Map<string, string>()
  for (const line of text.split('\r\n').slice(1)) {
    const [, field, value = ''] = headerLine.exec(line) ?? []
    const name = field?.toLowerCase()
    if (name === undefined || seen.has(name) || plainValues.get(name)?.test(value) === false) return undefined
    seen.set(name, value)
    if (passedHeaders.has(name)) headers[name] = value
  }
  const length = seen.get('content-length')
  if (length === undefined || !seen.has('host')) return undefined
  return { action: form === 0 ? 'ask' : 'tell', headers, bodyBytes: Number(length) }
}

export function okResponse(body: object): CallResponse {
  return response(200, '', body)
}

export function faultResponse(error: Fault): CallResponse {
  const lines = faultHeaders(error).map(([name, value]) => `${name}: ${value}\r\n`)
  return response(statusOf(error), lines.join(''), { error })
}

const commonLines = [
  'x-content-type-options: nosniff',
  'content-type: application/json; charset=utf-8',
  'Connection: keep-alive',
  `Keep-Alive: timeout=${keepAliveMs / 1_000}`,
].join('\r\n')
let date = { second: 0, text: '' }

function response(status: number, lines: string, body: object): CallResponse {
  const json = JSON.stringify(body)
  const second = Math.floor(Date.now() / 1_000)
  if (second !== date.second) date = { second, text: new Date(1_000 * second).toUTCString() }
  const head = `HTTP/1.1 ${status} ${STATUS_CODES[status] ?? 'unknown'}\r\n${commonLines}\r\n${lines}Date: ${date.text}`
  return { status, text: `${head}\r\ncontent-length: ${Buffer.byteLength(json)}\r\n\r\n${json}` }
}
