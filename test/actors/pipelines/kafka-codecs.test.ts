// Kafka's codecs without a broker.
import { constants, zstdCompressSync } from 'node:zlib'
import { describe, expect, test } from 'vitest'
import { codecs, decompressBatch } from '../../../actors/pipelines/connectors/brokers/kafka-codecs.ts'
import type { CodecName } from '../../../actors/pipelines/connectors/brokers/kafka-codecs.ts'

const text = 'first '.repeat(20) + 'second '.repeat(20)

/** The text from the output streams of kafka-clients 3.9.1, with a flush between its halves. */
const fromJava: Record<CodecName, string> = {
  gzip: 'H4sIAAAAAAAA/0vLLCouUUijO1mcmpyflzI4KAAltWjmBAEAAA==',
  snappy: 'glNOQVBQWQAAAAABAAAAAQAAAA54FGZpcnN0IP4GAMYGAAAAABKMARhzZWNvbmQg/gcA/gcABQc=',
  lz4: 'BCJNGGBAghAAAABvZmlyc3QgBgBaUGlyc3QgEQAAAH9zZWNvbmQgBwBtUGNvbmQgAAAAAA==',
  zstd: 'KLUv/QBYbAAAMGZpcnN0IAEAL2kpAmwAADBzZWNvbmQBAANRpQgBAAA=',
}

describe.each(Object.keys(fromJava) as CodecName[])('%s', (name) => {
  const bytes = Buffer.from(fromJava[name], 'base64')

  test('reads the output of the Java client, and its own', async () => {
    expect(String(await decompressBatch(name, bytes))).toBe(text)
    expect(String(await decompressBatch(name, await codecs[name].compress(Buffer.from(text))))).toBe(text)
  })

  test('refuses a truncated batch', async () => {
    await expect(decompressBatch(name, bytes.subarray(0, -10))).rejects.toMatchObject({
      code: 'value-invalid',
      message: expect.stringContaining(name),
    })
  })
})

test('reads concatenated xerial streams', async () => {
  const bytes = Buffer.from(fromJava.snappy, 'base64')
  expect(String(await decompressBatch('snappy', Buffer.concat([bytes, bytes])))).toBe(text + text)
})

test('reads whole zstd frames, and refuses every shorter part of one', async () => {
  const inputs = [Buffer.from(text), Buffer.alloc(300_000, 7), Buffer.from('x')]
  for (const [index, input] of inputs.entries()) {
    const frame = zstdCompressSync(input, { params: { [constants.ZSTD_c_checksumFlag]: index % 2 } })
    expect(await decompressBatch('zstd', Buffer.concat([frame, frame]))).toEqual(
      Buffer.concat([input, input]),
    )
    for (let length = 0; length < frame.length; length++)
      await expect(decompressBatch('zstd', frame.subarray(0, length))).rejects.toMatchObject({
        code: 'value-invalid',
      })
  }
})
