// The parts of the PostgreSQL store that need no server.
import { inspect } from 'node:util'
import { startNode } from 'troupe'
import { expect, test } from 'vitest'
import { coalesce } from '../../../../runtime/base/coalesce.ts'
import {
  decodeMessage,
  encodeMessage,
  parseRequest,
} from '../../../../node/stores/postgres/untrusted/proxy-protocol.ts'
import { LeaseObserver } from '../../../../node/stores/postgres/council/lease-observer.ts'
import { parseStoreUrl, readClusterSecret } from '../../../../node/store-options.ts'

test.each([
  'mysql://u:s3cret@127.0.0.1/db',
  'postgres:u:s3cret',
  'host=127.0.0.1 password=s3cret',
  'postgres://u:12/s3cret@127.0.0.1/db',
  'postgres://u:12?s3cret@127.0.0.1/db',
  'postgres://u:12#s3cret@127.0.0.1/db',
  'postgres://u:s3cret@127.0.0.1/db?schema=a";b',
  'postgres://u:s3cret@127.0.0.1/db?lease_ms=5',
])('rejects %s without showing the password', async (url) => {
  const fault = await Promise.try(() => parseStoreUrl(url)).catch((error: unknown) => error)
  expect(fault).toMatchObject({ code: 'store-invalid' })
  expect(inspect(fault)).not.toContain('s3cret')
})

test('requires a long secret, and ignores a BOM and a line ending', async () => {
  for (const env of [{}, { TROUPE_CLUSTER_SECRET: 'short' }, { TROUPE_CLUSTER_SECRET_FILE: 'no-such-file' }])
    await expect(readClusterSecret(undefined, env)).rejects.toMatchObject({ code: 'cluster-secret-invalid' })
  expect(await readClusterSecret('\uFEFF0123456789abcdef\r\n')).toBe('0123456789abcdef')
})

test('rejects a journal folder together with a store', async () => {
  await expect(startNode({ store: '', journal: 'unused' })).rejects.toThrow('"journal" together with')
})

test('serves calls made during a read with one later read', async () => {
  const started = Promise.withResolvers<void>()
  let reads = 0
  const read = coalesce(async () => {
    reads++
    started.resolve()
  })
  const first = read()
  await started.promise
  await Promise.all([first, read(), read()])
  expect(reads).toBe(2)
})

/** Observes an unchanged lease until it expires, and returns the time that took. */
function timeToExpiry(observer: LeaseObserver, stepMs: number, renewals = 1) {
  for (let nowMs = 0; ; nowMs += stepMs)
    if (observer.observe([{ member: 2, renewals, durationMs: 2_000 }], nowMs).length > 0) return nowMs
}

test('expires a lease after its duration, and later after a stall, an outage or a join', () => {
  expect(timeToExpiry(new LeaseObserver(), 250)).toBe(2_250)
  expect(timeToExpiry(new LeaseObserver(), 3_000)).toBe(15_000)
  expect(timeToExpiry(new LeaseObserver(), 250, 0)).toBe(5_250)
  const observer = new LeaseObserver()
  observer.interrupted()
  expect(timeToExpiry(observer, 250)).toBe(5_000)
})

test('watches eight successors, and everyone once these are silent', () => {
  const members = Array.from({ length: 100 }, (_, index) => index + 1)
  const observer = new LeaseObserver()
  const watched = observer.select(members, 97)
  expect(watched).toEqual([98, 99, 100, 1, 2, 3, 4, 5])
  for (const nowMs of [0, 400, 800])
    observer.observe(
      watched.map((member) => ({ member, renewals: 1, durationMs: 2_000 })),
      nowMs,
    )
  expect(observer.select(members, 97)).toHaveLength(99)
})

test('also watches the untrusted members among its successors', () => {
  const members = Array.from({ length: 40 }, (_, index) => index + 1)
  const untrusted = new Set(members.filter((member) => member % 2 === 0))
  expect(new LeaseObserver().select(members, 1, untrusted)).toEqual(members.slice(1, 17))
})

test('rejects malformed council requests of untrusted nodes', () => {
  const parse = (bytes: Uint8Array) => {
    const message = decodeMessage(bytes)
    return message && parseRequest(message)
  }
  const valid = encodeMessage(1, { type: 'page', applied: 3 })
  expect(parse(valid)).toEqual({ type: 'page', applied: 3 })
  for (let length = 0; length < valid.length; length++)
    expect(parse(valid.subarray(0, length))).toBeUndefined()
  for (const request of [
    { type: 'expire', member: 1 },
    { type: 'page', applied: -1 },
    { type: 'propose', id: 'not a uuid' },
    { type: 'snapshot', index: 1, offset: 2 ** 31 },
    { type: 'heartbeat', member: 1, leaseMs: 1e9 },
  ])
    expect(parse(encodeMessage(1, request))).toBeUndefined()
})
