// Writes to entities and to roots that stop after each write, and checks the acknowledged writes and their copies.
import { refAt } from '../../../runtime/messaging/ref.ts'
import { book } from '../workloads/replying-lists.ts'
import type { Random } from '../../../runtime/contracts/random.ts'
import type { ClusterNode } from '../../testing/test-cluster.ts'
import type { Arena } from '../workloads/story.ts'

const entities = Array.from({ length: 24 }, (_, index) => `list/k${index}`)
const books = Array.from({ length: 8 }, (_, index) => `book-${index}`)
/** These are written only at the start and at the end, so their copies can come from no owner. */
const dormant = new Set([...entities.slice(12), ...books.slice(4)])
const servedWithinMs = 30_000

export class MachineClients {
  readonly #arena: Arena
  readonly #random: Random
  readonly #acknowledged = new Map([...entities, ...books].map((path) => [path, [] as number[]]))
  #lastItem = 0
  isOver = false

  constructor(arena: Arena) {
    this.#arena = arena
    this.#random = arena.random.fork('clients')
  }

  async keepWriting(): Promise<void> {
    const busy = [...this.#acknowledged.keys()].filter((path) => !dormant.has(path))
    while (!this.isOver) {
      const { running } = this.#arena.cluster
      const by = running[this.#random.integer(Math.max(1, running.length))]
      // Not awaited, because a request never ends if its node is killed.
      if (by !== undefined)
        this.#write(by, busy[this.#random.integer(busy.length)] ?? '').catch(() => undefined)
      await this.#arena.sleep(20 + this.#random.integer(300))
    }
  }

  /** Every actor must accept a write, and reply with all acknowledged ones. */
  async checkServed(when: string, { withDormant }: { readonly withDormant: boolean }): Promise<void> {
    const { clock } = this.#arena.cluster
    const untilMs = clock.now() + servedWithinMs
    const paths = [...this.#acknowledged.keys()].filter((path) => withDormant || !dormant.has(path))
    const attempts = paths.map(async (path) => {
      for (;;) {
        const { running } = this.#arena.cluster
        const by = running[this.#random.integer(running.length)] as ClusterNode
        const failure = await this.#write(by, path).then(() => undefined, String)
        if (failure === undefined) return
        if (clock.now() >= untilMs)
          return this.#arena.flaw(`C-LIVE: "${path}" is unavailable ${when}: ${failure}`)
        await this.#arena.sleep(200)
      }
    })
    await Promise.all(attempts)
  }

  /** Reads the journals themselves, and relies on no state of the replication. */
  async checkCopies(when: string, wanted: number): Promise<void> {
    for (const path of dormant) {
      const heads = this.#arena.cluster.running.map(
        async ({ node }) => await node.runtime.host.durability?.journal.head(path),
      )
      const copies = (await Promise.all(heads)).filter((head) => head?.isEnded === false).length
      if (copies < wanted)
        this.#arena.flaw(`C-COPIES: the records of "${path}" are on ${copies} running nodes ${when}`)
    }
  }

  async #write({ node }: ClusterNode, path: string): Promise<void> {
    const acknowledged = this.#acknowledged.get(path) ?? []
    const [item, before] = [++this.#lastItem, [...acknowledged]]
    const isRoot = books.includes(path)
    if (isRoot && node.find(path) === undefined) await node.spawn(book, path)
    const ref = refAt(node.runtime.host, path)
    const items = (await ref.ask('add', item, { timeoutMs: 3_000 })) as number[]
    acknowledged.push(item)
    const lost = before.filter((one) => !items.includes(one))
    if (lost.length > 0)
      this.#arena.flaw(`C-DURABLE: "${path}" has lost the acknowledged items ${lost.join(', ')}`)
    if (isRoot) ref.tell('close', undefined)
  }
}
