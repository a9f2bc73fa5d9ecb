// Appends, proofs, restarts and tamper detection on a real journal.
import { cpSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { Readable } from 'node:stream'
import { defineActor } from 'troupe'
import { ledger, verifyExport } from 'troupe/ledger'
import { expect, test, vi } from 'vitest'
import { Tree } from '../../../actors/ledger/tree.ts'
import { verifyExtension, verifyInclusion } from '../../../actors/ledger/verify/verifier.ts'
import { startLedger, temporaryFolder } from './support.ts'

vi.setConfig({ testTimeout: 60_000 })
const verify = (text, trust) => verifyExport(Readable.from([Buffer.from(text)]), trust)

test("finds a user's entries in any case, and other subjects exactly", async () => {
  const { log } = await startLedger()
  await log.append({ kind: 'user grant', actor: 'ada', subject: 'BOB' })
  await log.append({ kind: 'refund', actor: 'oidc:Ada', subject: 'BOB' })
  const found = async (filter) => (await log.entries(filter)).map(({ index }) => index)
  const filters = [{ subject: 'bob' }, { subject: 'BOB' }, { actor: 'Ada' }, { actor: 'oidc:ada' }]
  expect(await Promise.all(filters.map(found))).toEqual([[0], [1, 0], [0], []])
})

test('proves entries across tiles and a restart', async () => {
  const first = await startLedger()
  expect(await verify(await first.exported())).toMatchObject({ size: 0 })
  expect((await first.fill(700)).map(({ index }) => index)).toEqual([...Array(700).keys()])
  const known = await first.log.checkpoint()
  await first.node.stop()

  const { log, fill, exported } = await startLedger(first.data)
  await fill(1_000, 'bob')
  for (const index of [0, 511, 512, 1_699]) expect(verifyInclusion(await log.prove(index)).index).toBe(index)
  expect(verifyExtension(known, await log.checkpoint(), (await log.consistency(700)).proof).size).toBe(1_700)
  expect(await verify(await exported(), { checkpoint: known })).toMatchObject({
    size: 1_700,
    witnesses: [{ name: 'one' }],
  })
  expect(await log.entries({ actor: 'ada', kind: 'vote', limit: 1 })).toMatchObject([
    { index: 699, data: { text: 'да\n' } },
  ])
  await expect(log.prove(1_700)).rejects.toMatchObject({ code: 'entry-unknown' })
})

test('detects changes to an export, but not to its encoding', async () => {
  const { fill, exported, log } = await startLedger()
  await fill(4)
  const text = await exported()
  const lines = text.split('\n')
  const proof = JSON.stringify(await log.prove(1), null, 2)
  for (const same of [
    `\ufeff${lines.join('\r\n')}\r\n\r\n`,
    Buffer.from(`\ufeff${text}`, 'utf16le'),
    proof,
  ]) {
    expect((await verify(same)).size).toBe(4)
  }
  const changes = {
    'was edited': text.replace('"n":2', '"n":3'),
    '3 of 4 entries': lines.slice(0, -1).join('\n'),
    'entry 1 is missing': lines.toSpliced(2, 1).join('\n'),
    'unsigned text': `${text}\n${lines[4]}`,
    'signature of "log"': text.replace('"size":4', '"size":3'),
    'signature of "two"': text.replace('"name":"one"', '"name":"two"'),
    'entry 1 does not match': proof.replace('vote.cast', 'vote.lost'),
    empty: ' ',
  }
  for (const [message, changed] of Object.entries(changes))
    await expect(verify(changed)).rejects.toThrow(message)
  const { key } = await verify(text)
  await expect(verify(await (await startLedger()).exported(), { keys: [key] })).rejects.toThrow(
    'not signed by',
  )
  const damaged = new Tree({ tileRoots: ['0'.repeat(64)], tail: [] }, async () => text)
  await expect(damaged.leaves(0, 1)).rejects.toMatchObject({ code: 'ledger-damaged' })
})

test('detects a journal that was rolled back and then continued', async () => {
  const first = await startLedger()
  const [journal, backup] = [join(first.data, 'journal'), temporaryFolder()]
  await first.fill(2)
  await first.node.stop()
  cpSync(journal, backup, { recursive: true })
  const second = await startLedger(first.data)
  await second.fill(2)
  const checkpoint = await second.log.checkpoint()
  await second.node.stop()
  rmSync(journal, { recursive: true })
  cpSync(backup, journal, { recursive: true })

  const { node, fill, exported } = await startLedger(first.data)
  for (const problem of ['truncated', 'fork']) {
    expect(await node.apps.call('ledger status')).toMatchObject({
      witnesses: [],
      problems: [expect.stringContaining(problem)],
    })
    await expect(verify(await exported(), { checkpoint })).rejects.toThrow(problem)
    await fill(3, 'eve')
  }
  expect(await node.apps.call('ledger accept', { reason: 'restored' })).toMatchObject({
    size: 9,
    problems: [],
  })
})

test('deduplicates retries and refuses invalid entries and those of operators', async () => {
  const { node, log } = await startLedger()
  const entry = { kind: 'repair', actor: 'healing', id: 'r1' }
  const actor = await node.spawn(
    defineActor('writer', { on: { append: (self, one) => ledger(self).append(one) } }),
  )
  expect(await Promise.all([log.append(entry), log.append(entry), actor.ask('append', entry)])).toEqual(
    [0, 0, 0].map((index) => ({ index })),
  )
  expect(await actor.ask('append', { ...entry, id: undefined })).toEqual({ index: 1 })
  const batch = 'writer\n0\n{"kind":"a"}'
  const send = () => node.find('ledger/log').ask('append', batch)
  expect([await send(), await send()]).toEqual([[2], [2]])
  await expect(
    node.apps.call('ask', { actor: 'ledger/log', message: 'append', payload: batch }),
  ).rejects.toMatchObject({ code: 'message-forbidden' })
  for (const bad of [{ kind: '' }, { data: 1n }, { data: 'x'.repeat(20_000) }]) {
    await expect(log.append({ ...entry, ...bad })).rejects.toMatchObject({ code: 'entry-invalid' })
  }
})

test('records audit events, including oversized ones just before a shutdown', async () => {
  const { node, data } = await startLedger()
  await node.apps.call('secret set', { name: 'db', value: 'swordfish' })
  node.apps.access.audit({ action: 'large', details: { text: '猫'.repeat(50_000) } })
  await node.stop()
  const [large, secret] = await (await startLedger(data)).log.entries()
  expect(large.data.sha256).toHaveLength(64)
  expect([secret.kind, secret.subject, secret.data]).toEqual([
    'secret set',
    'db',
    { input: { name: 'db' }, attempt: expect.any(String) },
  ])
})
