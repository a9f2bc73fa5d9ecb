// Whatever is recognized as a call, Node.js's own parser reads in the same way.
import { createServer } from 'node:http'
import { duplexPair } from 'node:stream'
import { text } from 'node:stream/consumers'
import fc from 'fast-check'
import { expect, test } from 'vitest'
import { CallReader } from '../../../node/http/calls/call-format.ts'

const body = '{"path":"é"}'
const plain = `POST /api/v1/actors/ask HTTP/1.1\r\nHost: a\r\nAuthorization: Bearer b\r\nAccept: */*\r\nContent-Length: 13\r\n\r\n${body}`
const read = (request: string) => new CallReader(100).read(Buffer.from(request))

function parseWithNode(request: string) {
  const [client, connection] = duplexPair()
  const { promise, resolve, reject } = Promise.withResolvers()
  createServer((message) => {
    text(message).then(
      (content) => resolve({ url: message.url, headers: message.headers, body: content }),
      reject,
    )
  })
    .on('clientError', reject)
    .emit('connection', connection)
  client.write(request)
  return promise.finally(() => connection.destroy())
}

test('agrees with Node.js on every edited request that it recognizes', async () => {
  const lines = [
    'Content-Length: 1',
    'Host: c',
    'Transfer-Encoding: chunked',
    'X-Forwarded-For: 1, 2',
    ' folded',
  ]
  const inserts = fc.constantFrom(
    '',
    ' ',
    '\t',
    '\r',
    '\n',
    '\r\n',
    ':',
    '0',
    '+',
    ',',
    'é',
    '\0',
    ...lines.map((line) => `\r\n${line}`),
  )
  const edit = fc.tuple(fc.nat(plain.length), fc.nat(1), inserts)
  let recognized = 0
  for (const edits of fc.sample(fc.array(edit, { minLength: 1, maxLength: 2 }), {
    seed: 1,
    numRuns: 5_000,
  })) {
    const request = edits.reduce((was, [at, cut, put]) => was.slice(0, at) + put + was.slice(at + cut), plain)
    const call = read(request)
    if (typeof call === 'string') continue
    recognized++
    const expected = { url: `/api/v1/actors/${call.action}`, headers: call.headers, body: call.body }
    expect(await parseWithNode(request), JSON.stringify(request)).toMatchObject(expected)
  }
  expect(recognized).toBeGreaterThan(200)
})

test('waits for the rest of a call, and for nothing else', () => {
  for (let length = 1; length < plain.length; length++)
    expect(read(plain.slice(0, length))).toBe('incomplete')
  expect(read(plain)).toEqual({ action: 'ask', headers: { host: 'a', authorization: 'Bearer b' }, body })
  for (const other of [
    'G',
    'POST /api/v1/c',
    plain + plain,
    plain.replace('13', '101'),
    plain.slice(0, 40) + 'x'.repeat(9_000),
  ])
    expect(read(other)).toBe('other')
})
