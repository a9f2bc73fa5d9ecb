// Durable actors on untrusted nodes of a PostgreSQL cluster, which write through the trusted nodes.
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { encodeSpawnSpec } from '../../../../node/cluster/roots/spawn-spec.ts'
import { journalCall } from '../../../../node/stores/postgres/untrusted/journal-protocol.ts'
import { postgresBin, startPostgres } from '../../../support/postgres.ts'
import { diary, shelf } from './diary.ts'
import { list, rootList } from './lists-app.ts'
import { eventually, freshUrl } from './servers.ts'
import { patient, startTrusted, startUntrusted } from './untrusted-nodes.ts'
import type { Node } from 'troupe'
import type { PostgresServer } from '../../../support/postgres.ts'

const journalOf = (node: Node) => node.runtime.host.durability!.journal
const hostOf = (node: Node, path: string) => node.cluster!.facts.home(path)?.node
const numbers = (count: number) => Array.from({ length: count }, (_, index) => String(index))
const code = (wanted: string) => ({ code: wanted })

describe.skipIf(postgresBin() === undefined)('the journal of an untrusted node', () => {
  let server: PostgresServer
  beforeAll(async () => void (server = await startPostgres({ fsync: 'off' })))
  afterAll(() => server.stop())

  test('keeps records, timers and snapshots through moves, restarts and the loss of the node', async () => {
    const home = await startTrusted(freshUrl(server), 'home')
    const [laptop, phone] = [await startUntrusted(home, 'laptop', 1), await startUntrusted(home, 'phone')]
    const ref = await home.spawn(diary, { name: 'ada', place: { node: 'laptop' } })
    expect(hostOf(home, 'ada')).toBe('laptop')
    for (const entry of numbers(25)) await ref.ask('write', entry, patient)
    await expect(ref.ask('crash')).rejects.toThrow('crash')
    expect(await ref.ask('entries', undefined, patient)).toEqual(numbers(25))
    expect(await journalOf(laptop).read('ada', 1, 100)).toEqual(await journalOf(home).read('ada', 1, 100))
    expect(await journalOf(laptop).heads(undefined, 10)).toMatchObject([
      { id: 'ada', seq: 25, snapshotSeq: 20 },
    ])

    await laptop.cluster!.councilClient.council.read()
    await home.move(ref, { node: 'phone' })
    await ref.ask('writeAfter', 1_500, patient)
    await ref.ask('write', 'on the phone', patient)
    // Without renewals, as after a crash, the lease expires.
    await phone.cluster!.councilClient.close()
    await eventually(() => hostOf(home, 'ada') === 'home')
    await eventually(async () =>
      expect(await ref.ask('entries', undefined, patient)).toEqual([...numbers(25), 'on the phone', 'timer']),
    )

    await home.move(ref, { node: 'laptop' })
    await ref.ask('erase', undefined, patient)
    expect(await journalOf(home).head('ada')).toMatchObject({ isEnded: true })
  })

  test('stores each write once through a database restart and the loss of a trusted node', async () => {
    const url = freshUrl(server)
    const trusted = await Promise.all(['a', 'b', 'c'].map((name) => startTrusted(url, name)))
    const laptop = await startUntrusted(trusted[0]!, 'laptop')
    await trusted[0]!.spawn(diary, { name: 'ada', place: { node: 'laptop' } })
    const ref = laptop.lookup(diary, 'ada')
    // The first response of each node is lost after the commit.
    for (const node of trusted) {
      const { calls } = node.cluster!
      const { handle } = calls.find(journalCall.name)!
      calls.serve(journalCall, async (request, caller) => {
        calls.serve(journalCall, handle)
        await handle(request, caller)
        throw new Error('The response is lost')
      })
    }
    let count = 0
    let isWriting = true
    const writing = (async () => {
      while (isWriting) expect(await ref.ask('write', String(count), patient)).toBe(++count)
    })()
    const progress = (from = count) => eventually(() => count > from + 5)
    await progress()
    await server.crash()
    await server.start()
    await progress()
    for (const node of trusted.slice(0, 2)) {
      await node.stop()
      await progress()
    }
    isWriting = false
    await writing
    await laptop.stop()
    expect(await trusted[2]!.lookup(diary, 'ada').ask('entries', undefined, patient)).toEqual(numbers(count))
    const events = await Array.fromAsync(trusted[2]!.events({ live: false }))
    expect(events.map(({ payload }) => payload)).toEqual(numbers(count))
  })

  test('recovers and reads records that span several pages', async () => {
    const home = await startTrusted(freshUrl(server), 'home')
    const laptop = await startUntrusted(home, 'laptop')
    const ref = await home.spawn(diary, { name: 'ada', place: { node: 'laptop' } })
    for (const letter of 'abc') await ref.ask('write', letter.repeat(5_000_000), patient)
    await expect(ref.ask('crash')).rejects.toThrow('crash')
    expect(await ref.ask('lengths', undefined, patient)).toEqual([5_000_000, 5_000_000, 5_000_000])
    expect((await journalOf(laptop).read('ada', 1, 10)).map(({ seq }) => seq)).toEqual([1, 2, 3])
  })

  test('has no access to other records', async () => {
    const home = await startTrusted(freshUrl(server), 'home')
    const laptop = await startUntrusted(home, 'laptop')
    const cluster = laptop.cluster!
    const request = (input: object) => cluster.calls.ask(home.cluster!.member, journalCall, input)
    const [running, stopped] = await Promise.all(
      ['running', 'stopped'].map((name) => home.spawn(rootList, name)),
    )
    for (const ref of [running!, stopped!, home.entity(list, 'bob')]) await ref.ask('add', 'secret', patient)
    stopped!.stop()
    const left = await home.spawn(diary, { name: 'left', place: { node: 'laptop' } })
    await left.ask('write', 'first', patient)
    await home.move(left, { node: 'home' })
    await eventually(() => hostOf(laptop, 'stopped') === undefined)

    // The name is free, so the laptop can take it, but not its records.
    const spec = encodeSpawnSpec({ path: 'stopped', definition: 'diary', version: 1, args: [], options: {} })
    const claims = [
      { top: 'stopped', onLoss: 'stop', definition: 'diary@1', spec, isSingleton: false, ticket: 1 },
    ]
    await expect(
      cluster.councilClient.proposals.propose({ type: 'claim', member: cluster.member, claims }),
    ).rejects.toMatchObject(code('proposal-forbidden'))
    await expect(laptop.spawn(diary, { name: 'stopped', place: { node: 'home' } })).rejects.toMatchObject(
      code('name-has-records'),
    )
    await laptop.spawn(shelf, 'stopped')

    const before = await journalOf(home).heads(undefined, 100)
    expect(before.map(({ id }) => id)).toEqual(['left', 'list/bob', 'running', 'stopped'])
    const [{ body }] = await journalOf(home).read('left', 1, 1)
    for (const { id, epoch, seq } of before) {
      const range = { id, seq: 1, position: 0, countMax: 10, fromSeq: 1, toSeq: 1, snapshotSeq: 0 }
      for (const type of ['read', 'replay', 'head'])
        await expect(request({ type, ...range })).rejects.toMatchObject(code('journal-fenced'))
      expect(await request({ type: 'claim', ids: [id], unused: [] })).toEqual([])
      expect(await request(appendOf({ id, epoch, seq: seq + 1, body }))).toMatchObject({ rejected: [id] })
    }
    expect(await journalOf(laptop).heads(undefined, 100)).toEqual([])
    expect(await journalOf(home).heads(undefined, 100)).toEqual(before)
    await expect(async () => await Array.fromAsync(laptop.events())).rejects.toMatchObject(
      code('journal-missing'),
    )

    await home.move(left, { node: 'laptop' })
    await left.ask('entries', undefined, patient)
    const { epoch } = (await journalOf(home).head('left'))!
    const valid = { id: 'left', epoch, seq: 2, body }
    await expect(request(appendOf({ ...valid, body: new Uint8Array([0xc1]) }))).rejects.toMatchObject(
      code('store-failed'),
    )
    for (const change of [
      { kind: 'commit,end' },
      { seq: 1.5 },
      { id: 'running' },
      { tags: [1] },
      { atMs: '0' },
    ])
      await expect(request(appendOf(valid, change))).rejects.toMatchObject(code('call-invalid'))
    expect(await request(appendOf(valid))).toMatchObject({ rejected: [] })
  })

  test('explains which durable actors it cannot run', async () => {
    const home = await startTrusted(freshUrl(server), 'home')
    const laptop = await startUntrusted(home, 'laptop')
    const place = { node: 'laptop' }
    await expect(laptop.spawn(diary, 'own')).rejects.toMatchObject(code('place-invalid'))
    await expect(home.spawn(rootList, { name: 'restricted', place })).rejects.toMatchObject(
      code('place-invalid'),
    )

    const guest = await home.spawn(shelf, 'guest')
    await home.move(guest, place)
    expect(await guest.ask('add', undefined, patient)).toBe(1)

    const own = await laptop.spawn(shelf, 'own')
    await laptop.move(own, { node: 'home' })
    expect(await own.ask('add', undefined, patient)).toBe(1)
    await expect(home.move(own, place)).rejects.toThrow('an untrusted node started its root')

    const requested = await laptop.spawn(diary, { name: 'new', place: { node: 'home' } })
    await home.move(requested, place)
    expect(await requested.ask('write', 'first', patient)).toBe(1)
  })
})

/** A request that stores an actor's second batch. */
function appendOf({ id, epoch, seq, body }, change = {}) {
  const head = {
    id,
    epoch,
    version: 2,
    firstSeq: 1,
    seq,
    snapshotSeq: 0,
    endSeq: 0,
    atMs: 0,
    wakeMs: Infinity,
  }
  return {
    type: 'append',
    actors: [{ head, previousFirstSeq: 1, needsPruning: false }],
    records: [{ id, seq, kind: 'commit', atMs: 0, tags: [], body, ...change }],
  }
}
