// Files on disk and in memory get the same responses.
import { readFileSync } from 'node:fs'
import { basename } from 'node:path'
import { fileURLToPath } from 'node:url'
import { gunzipSync } from 'node:zlib'
import { fastify } from 'fastify'
import { describe, expect, test } from 'vitest'
import { PrivateFiles } from '../../../../node/server/front-end/private-files.ts'
import { findFile, memoryFile, sendFile } from '../../../../node/server/front-end/static-files.ts'

const root = fileURLToPath(new URL('../../../..', import.meta.url))
const onDisk = (await findFile({ root, privateFiles: new PrivateFiles([]) }, '/package.json'))!
const bytes = readFileSync(onDisk.path)
const size = bytes.length

describe.each(Object.entries({ onDisk, inMemory: memoryFile(basename(onDisk.path), bytes) }))(
  '%s',
  (_, file) => {
    const http = fastify().get('/', (_request, reply) => sendFile(reply, file))
    const get = (headers: object) =>
      http.inject({ url: '/', headers: { 'accept-encoding': 'gzip', ...headers } })

    test.each([
      ['0-0', 0, 0],
      ['5-', 5, size - 1],
      ['-7', size - 7, size - 1],
      ['9-99999999', 9, size - 1],
      ['-99999999', 0, size - 1],
    ])('sends the range %s', async (range, start, end) => {
      const { statusCode, headers, rawPayload } = await get({ range: `bytes=${range}` })
      expect([statusCode, headers['content-range']]).toEqual([206, `bytes ${start}-${end}/${size}`])
      expect(rawPayload).toEqual(bytes.subarray(start, end + 1))
    })

    test.each([`${size}-`, '-0', '5-2'])('refuses the range %s', async (range) => {
      expect((await get({ range: `bytes=${range}` })).statusCode).toBe(416)
    })

    test.each([{}, { range: 'bytes=0-1,4-5' }, { range: 'bytes=0-1', 'if-range': '"old"' }])(
      'compresses the whole file for %j',
      async (headers) => {
        expect(gunzipSync((await get(headers)).rawPayload)).toEqual(bytes)
      },
    )

    test('respects a refused encoding and a current tag', async () => {
      const { rawPayload, headers } = await get({ 'accept-encoding': 'gzip;q=0' })
      expect(rawPayload).toEqual(bytes)
      expect((await get({ 'if-none-match': headers.etag })).statusCode).toBe(304)
    })
  },
)

test.each([
  ['a.csv', 'text/csv; charset=utf-8'],
  ['a.ICS', 'text/calendar; charset=utf-8'],
  ['a.wav', 'audio/wav'],
  ['a.mjs', 'application/javascript; charset=utf-8'],
  ['a.unknown', 'application/octet-stream'],
])('%s has the type %s', async (name, type) => {
  const http = fastify().get('/', (_request, reply) => sendFile(reply, memoryFile(name, bytes)))
  expect((await http.inject({ url: '/' })).headers['content-type']).toBe(type)
})
