// Tests serialization and validation of captured subtrees.
import { expect, test } from 'vitest'
import { validateCapture } from '../../../../node/hosting/root-moves/validate-capture.ts'
import { captureContextOf, restoreContextOf } from '../../../../node/hosting/root-moves/move-context.ts'
import { capture } from '../../../../runtime/migration/capture.ts'
import { serializeSubtree, deserializeSubtree } from '../../../../node/cluster/moves/serialized-subtree.ts'
import { quiesce } from '../../../../runtime/migration/quiesce.ts'
import { restore } from '../../../../runtime/migration/restore.ts'
import { seededRandom } from '../../../../runtime/contracts/random.ts'
import { startTestNode } from 'troupe/testing'
import { traveller } from '../../hosting/threads/fixtures/movable-actors.ts'
import type { Captured } from '../../../../runtime/migration/captured.ts'
import type { Random } from '../../../../runtime/contracts/random.ts'
import type { TestNode } from 'troupe/testing'

const load = [new URL('../../hosting/threads/fixtures/movable-actors.ts', import.meta.url).href]
const refAt = (path: string): string => `ref of ${path}`

/** A capture that exercises every feature. */
async function captured(node: TestNode): Promise<Captured> {
  const ada = await node.spawn(traveller, { name: 'ada', place: { thread: 0 } })
  await ada.ask('child')
  ada.tell('aside', new Uint8Array(20_000).fill(7))
  ada.tell('beat', 1_000)
  ada.tell('watch', ada)
  await ada.ask('count')
  const root = node.runtime.cellAt('ada')!
  const context = captureContextOf(node.coordinator!.rootHost, () => ({
    replyTo: 0,
    id: 1,
    remainingMs: 1,
    chain: [],
  }))
  let taken: Captured | undefined
  quiesce(root, { deadlineMs: 1 }, () => {
    const departure = capture(root, context)
    taken = departure.captured
    departure.discard()
  })
  return taken!
}

test('round-trips a capture with attachments', async () => {
  await using node = await startTestNode({ threads: 1, load })
  const root = await captured(node)
  const serialized = serializeSubtree(root)
  expect(serialized.attachments).toHaveLength(1)
  const copy = validateCapture(deserializeSubtree(serialized, refAt), 'ada')
  expect(copy.cells.map(({ definition, key }) => [definition, key])).toEqual([
    ['traveller', 'ada'],
    ['kid', 'kid'],
  ])
  expect(copy.cells[0]?.stash[0]?.payload).toEqual(new Uint8Array(20_000).fill(7))
})

test('detects a flipped bit', async () => {
  await using node = await startTestNode({ threads: 1, load })
  const serialized = serializeSubtree(await captured(node))
  const body = serialized.body.slice()
  body[body.length >> 1]! ^= 4
  expect(() => deserializeSubtree({ ...serialized, body }, refAt)).toThrow('their checksum differs')
})

test('a mutated capture is either rejected or can be restored and disposed', async () => {
  await using node = await startTestNode({ threads: 1, load })
  const serialized = serializeSubtree(await captured(node))
  const { host, guardian } = node.runtime
  const context = restoreContextOf(node.coordinator!.rootHost, () => ({}) as never)
  const random = seededRandom('crates')
  let restored = 0
  for (let round = 0; round < 3_000; round++) {
    const value = deserializeSubtree(serialized, refAt) as Record<string, unknown>
    spoil(value, random)
    try {
      restore(host, guardian, validateCapture(value, 'ada'), context).dispose()
      restored++
    } catch {
      // The rejection must be reportable to the sender.
    }
    expect(node.runtime.cellAt('ada')).toBeUndefined()
  }
  expect(restored).toBeGreaterThan(10)
})

/** Replaces one value at any depth. */
function spoil(value: unknown, random: Random): void {
  const others = [undefined, null, -1, 1.5, '', 'x', [], {}, true, Number.NaN, [[]], 2 ** 40]
  let at = value as Record<string, unknown>
  for (;;) {
    const keys = Object.keys(at)
    const key = keys[random.integer(Math.max(1, keys.length))]
    if (key === undefined) return
    const next = at[key]
    if (typeof next === 'object' && next !== null && !ArrayBuffer.isView(next) && random.next() < 0.8)
      at = next as Record<string, unknown>
    else {
      at[key] = others[random.integer(others.length)]
      return
    }
  }
}
