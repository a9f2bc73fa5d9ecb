// Writes to entities and to roots that stop after each write, and checks the acknowledged writes and their copies.
import { refAt } from '../../../runtime/messaging/ref.ts'
import { pause } from '../../../runtime/scheduling/pause.ts'
import { book } from './machine-actors.ts'
import type { Random } from '../../../runtime/contracts/random.ts'
import type { ClusterNode, TestCluster } from '../../testing/test-cluster.ts'

const entities = Array.from({ length: 24 }, (_, index) => `list/k${index}`)
const books = Array.from({ length: 8 }, (_, index) => `book-${index}`)
/** These are written only at the start and at the end, so their copies can come from no owner. */
const dormant = new Set([...entities.slice(12), ...books.slice(4)])
const servedWithinMs = 30_000

export class MachineClients {
  readonly #cluster: TestCluster
  readonly #random: Random
  readonly #flaw: (what: string) => void
  readonly #acknowledged = new Map([...entities, ...books].map((path) => [path, [] as number[]]))
  #lastItem = 0
  isOver = false

  constructor(cluster: TestCluster, random: Random, flaw: (what: string) => void) {
    this.#cluster = cluster
    this.#random = random
    this.#flaw = flaw
  }

  async keepWriting(): Promise<void> {
    const busy = [...this.#acknowledged.keys()].filter((path) => !dormant.has(path))
    while (!this.isOver) {
      const { running, clock } = this.#cluster
      const by = running[this.#random.integer(Math.max(1, running.length))]
      // Not awaited, because a request never ends if its node is killed.
      if (by !== undefined)
        this.#write(by, busy[this.#random.integer(busy.length)] ?? '').catch(() => undefined)
      await pause(clock, 20 + this.#random.integer(300))
    }
  }

  /** Every actor must accept a write, and reply with all acknowledged ones. */
  async checkServed(when: string, { withDormant }: { readonly withDormant: boolean }): Promise<void> {
    const { clock } = this.#cluster
    const untilMs = clock.now() + servedWithinMs
    const paths = [...this.#acknowledged.keys()].filter((path) => withDormant || !dormant.has(path))
    const attempts = paths.map(async (path) => {
      for (;;) {
        const { running } = this.#cluster
        const by = running[this.#random.integer(running.length)] as ClusterNode
        const failure = await this.#write(by, path).then(() => undefined, String)
        if (failure === undefined) return
        if (clock.now() >= untilMs) return this.#flaw(`C-LIVE: "${path}" is unavailable ${when}: ${failure}`)
        await pause(clock, 200)
      }
    })
    await this.#cluster.through(Promise.all(attempts), 3 * servedWithinMs)
  }

  /** Reads the journals themselves, and relies on no state of the replication. */
  async checkCopies(when: string, wanted: number): Promise<void> {
    for (const path of dormant) {
      const heads = this.#cluster.running.map(
        async ({ node }) => await node.runtime.host.durability?.journal.head(path),
      )
      const copies = (await this.#cluster.through(Promise.all(heads))).filter(
        (head) => head?.isEnded === false,
      ).length
      if (copies < wanted)
        this.#flaw(`C-COPIES: the records of "${path}" are on ${copies} running nodes ${when}`)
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
    if (lost.length > 0) this.#flaw(`C-DURABLE: "${path}" has lost the acknowledged items ${lost.join(', ')}`)
    if (isRoot) ref.tell('close', undefined)
  }
}
