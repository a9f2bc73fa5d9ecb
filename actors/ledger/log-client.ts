// Requests to the ledger's actors, retried during a failover.
import { log, logPath } from './log.ts'
import { tile } from './tile.ts'
import { Tree } from './tree.ts'
import type { AppContext, AskOptions, Node, RefOf } from 'troupe'

export class LogClient {
  readonly #node: Node
  readonly #log: RefOf<typeof log>
  readonly #options: AskOptions

  constructor({ node, signal }: AppContext) {
    this.#node = node
    this.#log = node.lookup(log, logPath)
    this.#options = { retry: { signal } }
  }

  append(batch: string): Promise<number[]> {
    return this.#log.ask('append', batch, this.#options)
  }

  size(): Promise<number> {
    return this.#log.ask('size', undefined, this.#options)
  }

  async tree(): Promise<Tree> {
    const contents = await this.#log.ask('contents', undefined, this.#options)
    return new Tree(contents, (root) => this.#node.entity(tile, root).ask('load', undefined, this.#options))
  }
}
