// Signed requests to the ledger's actors, retried during a failover.
import { clusterKey, retryUnavailable } from 'troupe/identity'
import { log, logPath } from './log.ts'
import { signRequest } from './signed-request.ts'
import { tile } from './tile.ts'
import { Tree } from './tree.ts'
import type { AppContext, RefOf } from 'troupe'
import type { Signed } from 'troupe/identity'

export class LogClient {
  readonly #app: AppContext
  readonly #log: RefOf<typeof log>

  constructor(app: AppContext) {
    this.#app = app
    this.#log = app.node.lookup(log, logPath)
  }

  append(batch: string): Promise<number[]> {
    return this.#request('append', batch, (signed) => this.#log.ask('append', signed))
  }

  size(): Promise<number> {
    return retryUnavailable(() => this.#log.ask('size'), this.#app.signal)
  }

  async tree(): Promise<Tree> {
    const contents = await this.#request('contents', '', (signed) => this.#log.ask('contents', signed))
    return new Tree(contents, (root) =>
      this.#request(`load ${root}`, '', (signed) => this.#app.node.entity(tile, root).ask('load', signed)),
    )
  }

  async #request<T>(message: string, text: string, send: (signed: Signed) => Promise<T>): Promise<T> {
    const signed = signRequest(clusterKey(this.#app.node), message, text)
    return retryUnavailable(() => send(signed), this.#app.signal)
  }
}
