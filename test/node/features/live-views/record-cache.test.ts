// The `get` of a read on a disk journal, where a lone node keeps records in memory.
import { mkdtempDisposableSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, test, vi } from 'vitest'
import { defineApp, defineEntity, defineRead, startNode } from 'troupe'

test('sees each acknowledged write, also after reads during the write that changed their result', async () => {
  const note = defineEntity('note', {
    state: () => ({ bytes: Uint8Array.of(0) }),
    on: { add: ({ state }) => ++state.bytes[0]!, remove: (self) => self.forget() },
  })
  const show = defineRead({
    name: 'note show',
    role: 'user',
    async run(_, { get }) {
      const state: any = await get(note, 'a')
      return state === undefined ? null : state.bytes[0]++
    },
  })
  using folder = mkdtempDisposableSync(join(tmpdir(), 'troupe-reads-'))
  await using node = await startNode({
    journal: folder.path,
    threads: 0,
    apps: [defineApp({ name: 'notes', entities: [note], commands: [show] })],
  })
  const read = () => node.apps.call('note show', {})
  for (let round = 1; round <= 50; round++) {
    await Promise.all([node.entity(note, 'a').ask('add'), read().then(read).then(read)])
    expect([await read(), await read(), await read()]).toEqual([round, round, round])
  }
  using reads = vi.spyOn(node.runtime.host.durability.journal, 'read')
  await node.entity(note, 'b').ask('add')
  expect(await read()).toBe(50)
  expect(reads, 'a write to another entity keeps the cached record').not.toHaveBeenCalled()
  await node.admin.erase('note/a')
  expect(await read()).toBeNull()
  await node.entity(note, 'a').ask('add')
  reads.mockClear()
  expect(await read()).toBe(1)
  expect(reads).toHaveBeenCalled()
  await node.entity(note, 'a').ask('remove')
  expect(await read()).toBeNull()
})
