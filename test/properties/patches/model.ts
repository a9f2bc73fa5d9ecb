// Compares entities with large states to plain objects: in memory, in the index, in `$state` and after restarts.
import { expect } from 'vitest'
import { copyData } from '../../../runtime/base/copy-data.ts'
import { upgraded } from './box.ts'
import { change, dice, initial, modelRef, textOf } from './changes.ts'
import { box as first } from './release-1.ts'
import { box as second } from './release-2.ts'
import type { Node } from '../../../index.ts'

export interface Store {
  through<T>(work: Promise<T>): Promise<T>
  /** Ends all nodes, and starts them with this module. */
  restart(file: string): Promise<Node[]>
  /** Moves entities, or ends a node. @returns the nodes that run afterwards */
  disturb?(round: number): Promise<Node[]>
}

const keys = ['a', 'b', 'c']
const options = { retry: true, timeoutMs: 60_000 }
const fileOf = (version: number): string => new URL(`release-${version}.ts`, import.meta.url).pathname

function unlessRefused(fault: any): void {
  if (fault.code !== 'change-refused') throw fault
}

export async function compareWithModel(store: Store, seed: number, rounds: number): Promise<void> {
  const r = dice(seed)
  const models = new Map<string, any>(keys.map((key) => [key, initial()]))
  let box = first
  let nodes = await store.restart(fileOf(1))
  const some = (): Node => nodes[r(nodes.length)] as Node
  const expectAfter = (key: string, seeds: number[]): void => {
    const next = copyData(models.get(key))
    if (seeds.every((one) => change(next, one, modelRef))) models.set(key, next)
  }
  const write = async (key: string, node: Node): Promise<void> => {
    const ref: any = node.entity(box, key)
    for (let step = 0; step < 25; step++) {
      const seeds = Array.from({ length: r(5) === 0 ? 1 + r(3) : 1 }, () => r(2 ** 24))
      expectAfter(key, seeds)
      // Either entity may be the one that prepares its change.
      const other = node.entity(box, r(2) === 0 ? `0${key}` : `z${key}`)
      const inTransaction = async (own: any, counter: any): Promise<void> => {
        await counter.ask('count')
        for (const one of seeds) await own.ask('change', one)
      }
      await (
        seeds.length > 1
          ? node.transact([ref, other], inTransaction, { retry: true })
          : ref.ask('change', seeds[0], options)
      ).catch(unlessRefused)
    }
  }
  const check = async (): Promise<void> => {
    for (const [key, model] of models) {
      for (const name of ['text', 'look'])
        expect(await (some().entity(box, key) as any).ask(name, undefined, options)).toBe(textOf(model))
      const { rows } = await some().query(box, { keys: [key] })
      expect(rows[0]?.fields).toEqual({ n: model.n, length: model.list.length })
    }
  }
  const checkStates = async (): Promise<void> => {
    const last = new Map<string, string>()
    for await (const { actor, event, payload } of some().events({
      definition: box,
      states: true,
      scope: 'cluster',
    }))
      if (event === '$state') last.set(actor.slice(4), textOf(payload))
    for (const [key, model] of models) expect(last.get(key)).toBe(textOf(model))
  }
  for (let round = 0; round < rounds; round++) {
    for (const key of keys) await store.through(write(key, some()))
    await store.through(check())
    await store.through(checkStates())
    if (round === Math.floor(rounds / 2)) {
      box = second
      for (const [key, model] of models) models.set(key, upgraded(model))
    }
    const isRestart = store.disturb === undefined || round % 2 === 1 || round === Math.floor(rounds / 2)
    nodes = isRestart ? await store.restart(fileOf(box.version)) : ((await store.disturb?.(round)) as Node[])
    await store.through(check())
  }
}
