// `defineEntity` beside a gated event-sourced actor on a disk journal: by the size of the state, and with keys.
import { mkdtempDisposableSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { defineActor, defineEntity, startNode } from '../../index.ts'
import { median } from '../quantile.ts'
import { storedWork } from './stored-work.ts'
import { releases } from './releases.ts'
import { copyData } from '../../runtime/base/copy-data.ts'
import type { Definition, Ref } from '../../index.ts'
import type { Workloads } from '../standalone.ts'

const writers = 64
const runs = 3
const [warmUpMs, measureMs] = [500, 1_000]

/** An item takes about 100 bytes. */
const item = (id: number): object => ({ id, sku: `sku-${id}`, title: 'x'.repeat(64), price: 9.5 })

function definitions(kilobytes: number): Record<'gated' | 'entity' | 'events', Pick<Definition, 'name'>> {
  const state = (): { count: number; items: object[] } => ({
    count: 0,
    items: Array.from({ length: 10 * kilobytes }, (_, id) => item(id)),
  })
  const events = { added: (own: { count: number }): void => void own.count++ }
  return {
    gated: defineActor('cart', {
      state,
      events,
      outputGate: true,
      on: { add: (self) => void self.persist('added') },
    }),
    entity: defineEntity('cart', { state, on: { add: (self) => void self.state.count++ } }),
    events: defineEntity('cart', { state, events, on: { add: (self) => self.persist('added') } }),
  }
}

async function measure(
  definition: Pick<Definition, 'name'>,
  { entities, hasKeys }: { entities: number; hasKeys: boolean },
): Promise<{ rate: number; syncs: number }> {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'troupe-bench-'))
  await using node = await startNode({ journal: join(folder.path, 'journal'), threads: 0 })
  const refs = Array.from(
    { length: entities },
    (_, key) => node.entity(definition as never, `k${key}`) as Ref,
  )
  let [writes, syncs] = [0, 0]
  // The tip advances once for each synced group.
  node.runtime.host.durability?.journal.onTip(() => syncs++)
  const writeFor = async (ms: number): Promise<void> => {
    for (const endMs = performance.now() + ms; performance.now() < endMs;)
      await refs[writes++ % entities]?.ask(
        'add',
        undefined,
        hasKeys ? { idempotencyKey: `w${writes}` } : undefined,
      )
  }
  await Promise.all(Array.from({ length: writers }, () => writeFor(warmUpMs)))
  const start = { writes, syncs, ms: performance.now() }
  await Promise.all(Array.from({ length: writers }, () => writeFor(measureMs)))
  const count = writes - start.writes
  return { rate: (1_000 * count) / (performance.now() - start.ms), syncs: (syncs - start.syncs) / count }
}

export const workloads: Workloads = {
  ...storedWork,
  ...releases,
  async state(report) {
    for (const kilobytes of [0, 1, 10, 100]) {
      const peers = Object.entries(definitions(kilobytes)).map(([peer, definition]) => ({
        peer,
        definition,
        rates: [] as number[],
      }))
      for (let run = 0; run < runs; run++)
        for (const { definition, rates } of peers)
          rates.push((await measure(definition, { entities: writers, hasKeys: false })).rate)
      for (const { peer, rates } of peers)
        report({ peer, metric: `writes, ${kilobytes} kB`, value: median(rates), unit: '/s', runs })
    }
  },
  /** The copy by which an entity owns its state. Compare it with the CPU per write of the suite `counter`. */
  async ownership(report) {
    const state = {
      items: Array.from({ length: 25 }, (_, id) => ({ id, name: `item ${id}`, isDone: false })),
    }
    const copies = 20_000
    const timesUs = Array.from({ length: runs }, () => {
      const startMs = performance.now()
      for (let copy = 0; copy < copies; copy++) copyData(state)
      return (1_000 * (performance.now() - startMs)) / copies
    })
    report({ peer: 'entity', metric: 'copy of 1 kB', value: median(timesUs), unit: 'µs', runs })
  },
  async keys(report) {
    for (const [peer, definition] of Object.entries(definitions(0))) {
      const { rate, syncs } = await measure(definition, { entities: 1, hasKeys: true })
      report({ peer, metric: 'keyed writes', value: rate, unit: '/s', runs: 1 })
      report({ peer, metric: 'syncs per write', value: syncs, unit: '', runs: 1 })
    }
  },
}
