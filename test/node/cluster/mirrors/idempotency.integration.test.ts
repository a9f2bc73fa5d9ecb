// Idempotency keys through restarts, failover, moves and expiry.
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { startNode } from '../../../../index.ts'
import { KeyModel } from '../../../contracts/key-model.ts'
import { TestCluster } from '../../../../scenarios/testing/test-cluster.ts'
import { keepKeysMs, savedTill, till } from './till.ts'

const load = [new URL('till.ts', import.meta.url).pathname]

test.each([till, savedTill])('$name agrees with a map through failover and expiry', async (definition) => {
  await using cluster = new TestCluster()
  const names = ['a', 'b', 'c']
  await cluster.startAll(names, { load })
  await cluster.advance(3_000)
  const model = new KeyModel(1)
  const play = (via: string) =>
    cluster.through(model.play(cluster.node(via).node.entity(definition, 'x'), 100))
  for (const [index, name] of names.entries()) {
    await play(name)
    cluster.kill(name)
    await cluster.advance(5_000)
    await play(names[(index + 1) % 3]!)
    await cluster.through(cluster.begin(name, { load }))
    await cluster.advance(5_000)
  }
  await cluster.advance(keepKeysMs)
  model.expireAll()
  await play('a')
})

test('a root with the longest name keeps its keys through moves between nodes', async () => {
  await using cluster = new TestCluster()
  await cluster.startAll(['a', 'b', 'c'], { load })
  await cluster.advance(3_000)
  const { node } = cluster.node('a')
  const ref = await cluster.through(node.spawn(till, 'x'.repeat(512)))
  const model = new KeyModel(2)
  for (const target of ['b', 'c', 'a', 'b']) {
    await cluster.through(model.play(ref, 100))
    await cluster.through(node.move(ref, { node: target }))
  }
})

test('keys on disk survive restarts and a lost index, when used from a worker', async () => {
  const journal = mkdtempSync(join(tmpdir(), 'troupe-keys-'))
  onTestFinished(() => rmSync(journal, { recursive: true }))
  const model = new KeyModel(3)
  for (const threads of [1, 0, 0]) {
    await using node = await startNode({ journal, threads, load })
    await model.play(await node.spawn(till, { name: 'x', place: { thread: threads } }), 120)
    await node.stop()
    if (threads === 0) rmSync(join(journal, 'index'), { recursive: true })
  }
})
