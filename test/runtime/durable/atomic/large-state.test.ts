// The limits, the records and the prepared transactions of a state that is stored as patches.
import { expect, test } from 'vitest'
import { defineEntity } from 'troupe'
import { startTestNode } from 'troupe/testing'
import { preparedTimer } from '../../../../runtime/protocol/transaction-messages.ts'

const spec = {
  state: () => ({ lines: Array.from({ length: 300 }, (_, id) => ({ id, note: `Line ${id}` })) as any[] }),
  on: {
    add: ({ state }, line: unknown) => state.lines.push(line),
    edit: ({ state }, id: number) => void (state.lines[id].note += '!'),
    share: ({ state }) => state.lines.push(state.lines[0]),
    nest({ state }) {
      let inner = state.lines[0]
      while (inner.inner !== undefined) inner = inner.inner
      inner.inner = {}
    },
    all: ({ state }) => state.lines,
  },
}
const book = defineEntity('book', spec)

async function recordsOf(node, path: string) {
  const { journal, codec } = node.runtime.host.durability
  const records = await journal.read(path, (await journal.head(path)).snapshotSeq, 2_000)
  return records.map(({ body }) => codec.decode(body))
}

async function started(options = {}) {
  const node = await startTestNode(options)
  const ref: any = node.entity(book, 'one')
  for (const id of [1, 2, 3]) await ref.ask('edit', id)
  return [node, ref] as const
}

test('patches follow a whole state, and an idle entity ends with one whole record', async () => {
  const [opened] = await started()
  await using node = opened
  const forms = async () =>
    (await recordsOf(node, 'book/one')).map(({ patch }) => (patch ? 'patch' : 'whole'))
  expect(await forms()).toEqual(['whole', 'patch', 'patch'])
  await node.advance(600_000)
  expect(await forms()).toEqual(['whole'])
  await (node.entity(book, 'one') as any).ask('edit', 1)
  expect(await forms()).toEqual(['whole'])
})

test('the limits of size and depth apply to the resulting state', async () => {
  const [opened, ref] = await started({ strict: false })
  await using node = opened
  for (let count = 0; count < 15; count++) await ref.ask('add', 'x'.repeat(2 ** 20))
  await expect(ref.ask('add', 'x'.repeat(2 ** 20))).rejects.toMatchObject({ code: 'payload-too-large' })
  const deep: any = node.entity(book, 'deep')
  for (let level = 4; level <= 64; level++) await deep.ask('nest')
  await expect(deep.ask('nest')).rejects.toMatchObject({ code: 'payload-unencodable' })
  await expect(deep.ask('add', '\uD800')).rejects.toMatchObject({ code: 'payload-unencodable' })
})

test('strict mode says why a large state is stored whole', async () => {
  const lines: string[] = []
  const [opened, ref] = await started({ log: { sink: ({ message }) => void lines.push(message) } })
  await using node = opened
  for (const line of ['x'.repeat(200_000), 1, 2]) await ref.ask('add', line)
  expect(lines).toEqual([])
  await (node.entity(book, 'one') as any).ask('share')
  expect(lines).toEqual([expect.stringContaining('one object or date in two places')])
})

test('a prepared patch is applied before the upgrade of the next release', async () => {
  const [opened, ref] = await started()
  await using node = opened
  const other: any = node.entity(book, 'two')
  for (const id of [1, 2, 3]) await other.ask('edit', id)
  const { journal, codec } = node.runtime.host.durability!
  const from = journal.tip
  await node.transact([ref, other], async (...both: any[]) => {
    for (const one of both) await one.ask('edit', 0)
  })
  // A second journal gets the records up to the decision, as a crash would leave them.
  await using crashed = await startTestNode()
  const copy = crashed.runtime.host.durability!.journal
  const { records } = await journal.feed(1, { countMax: 100 })
  const decision = records.findIndex(({ position, body }) => position >= from && codec.decode(body).patch)
  const prepared = records.slice(0, decision).flatMap(({ body }) => codec.decode(body).timers ?? [])
  expect(prepared.map(({ key, payload }: any) => [key, payload.body.length < 200])).toEqual([
    [preparedTimer, true],
  ])
  for (const [id, own] of Map.groupBy(records.slice(0, decision + 1), (record) => record.id)) {
    const { epoch } = await copy.recover(id, undefined, () => {})
    for (const record of own) await new Promise((resolve) => copy.append({ ...record, epoch }, resolve))
    copy.release(id, epoch)
  }
  const next = defineEntity('book', {
    ...spec,
    version: 2,
    upgrade: ({ lines }: any) => ({ lines: lines.toReversed() }),
  })
  for (const key of ['one', 'two']) {
    const lines = await (crashed.entity(next, key) as any).ask('all')
    expect([lines[0].note, lines.at(-1).note]).toEqual(['Line 299', 'Line 0!'])
  }
})
