// Transactions and plain asks on shared lists. Together they must be strictly serializable.
import { transactOn } from '../../../runtime/durable/transaction/transact.ts'
import { Fault } from '../../../runtime/faults/fault.ts'
import { refAt } from '../../../runtime/messaging/ref.ts'
import { checkLinearizable } from '../../testing/linearizability/check-linearizable.ts'
import { LinearLog } from '../../testing/linearizability/log.ts'
import { evented, saved, tally } from './atomic-lists.ts'
import { workerOf } from './entity-clients.ts'
import type { LinearModel } from '../../testing/linearizability/model.ts'
import type { ClusterNode } from '../../testing/test-cluster.ts'
import type { Arena, Story } from './story.ts'

/** Reads a list, and appends to it if it has a value. */
type Call = readonly { readonly list: number; readonly value: number | undefined }[]
type Lists = readonly (readonly number[])[]

const paths = ['evented', 'saved'].flatMap((type) => ['a', 'b', 'c', 'd'].map((key) => `${type}/${key}`))
const clientCount = 4

export class TransactionWorkload implements Story {
  readonly load: readonly string[] = [new URL('atomic-lists.ts', import.meta.url).href]
  readonly #log = new LinearLog<Call, Lists>()
  #lastValue = 0

  prepare({ node }: ClusterNode): void {
    for (const definition of [evented, saved, tally]) node.entities(definition, { idleMs: 2_000 })
  }

  async play(arena: Arena): Promise<void> {
    const client = async (): Promise<void> => {
      // A call on a node that dies never ends.
      while (!arena.isCalm) await Promise.race([this.#act(arena), arena.sleep(3_000)])
    }
    await Promise.all(Array.from({ length: clientCount }, client))
  }

  async check(arena: Arena): Promise<void> {
    const read = (path: string): Promise<never> => arena.ref(path).ask('read', undefined, { retry: true })
    const lists: Lists = await Promise.all(paths.map(read))
    const isStored = ({ list, value = 0 }: Call[number]): boolean => lists[list]?.includes(value) === true
    this.#log
      .invoke(
        'check',
        'all',
        paths.map((_, list) => ({ list, value: undefined })),
      )
      .ok(lists)
    const operations = this.#log
      .operations()
      .filter(({ outcome, call }) => outcome !== 'info' || call.some(isStored))
    const verdict = checkLinearizable(modelEndingIn(lists), operations)
    if (verdict.holds !== true) arena.flaw(`not strictly serializable: ${verdict.reason.slice(0, 400)}`)
    const { length } = lists.flat()
    for (let waits = 0; waits < 30 && (await read('tally/all')) < length; waits++) await arena.sleep(2_000)
    const counted: number = await read('tally/all')
    if (counted !== length) arena.flaw(`${length} appends sent ${counted} reliable messages`)
  }

  async #act(arena: Arena): Promise<void> {
    const { random } = arena
    await arena.sleep(1 + random.integer(600))
    const by = arena.able[random.integer(Math.max(1, arena.able.length))]
    if (by === undefined) return
    const host = (random.integer(2) === 0 ? workerOf(by) : undefined) ?? by.node.runtime.host
    const call: Call = Array.from({ length: 1 + random.integer(4) }, () => ({
      list: random.integer(paths.length),
      value: random.integer(3) === 0 ? undefined : ++this.#lastValue,
    }))
    const refs = call.map(({ list }) => refAt(host, paths[list] ?? ''))
    const [throws, retries] = [random.integer(8) === 0, random.integer(2) === 0]
    const body = async (
      ...entities: { ask(name: string, payload: unknown): Promise<unknown> }[]
    ): Promise<Lists> => {
      const asks = call.map(
        async ({ value }, at) => await entities[at]?.ask(value === undefined ? 'read' : 'append', value),
      )
      const seen = (await Promise.all(asks)) as Lists
      if (throws && call.length > 1) throw new RangeError('undone on purpose')
      return seen
    }
    await this.#log.run(
      { client: by.label, key: 'all' },
      call,
      () =>
        call.length === 1
          ? body(...refs)
          : transactOn(host)(refs, body, retries ? { retry: { forMs: 5_000 } } : {}),
      (error) => Fault.is(error) && error.outcome === 'unknown',
    )
  }
}

/** The lists only grow, so their lengths are the state. */
function modelEndingIn(lists: Lists): LinearModel<readonly number[], Call, Lists> {
  return {
    start: lists.map(() => 0),
    isLook: (call) => call.every(({ value }) => value === undefined),
    nameOf: String,
    step(before, call, seen) {
      const lengths = [...before]
      for (const [at, { list, value }] of call.entries()) {
        const [final = [], length = 0] = [lists[list], lengths[list]]
        if (seen !== undefined && String(seen[at]) !== String(final.slice(0, length))) return undefined
        if (value === undefined) continue
        if (final[length] !== value) return undefined
        lengths[list] = length + 1
      }
      return lengths
    },
  }
}
