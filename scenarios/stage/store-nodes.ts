// Local processes for a scenario on PostgreSQL. They use a temporary schema, and every start gets an empty disk.
import { randomBytes } from 'node:crypto'
import { rm } from 'node:fs/promises'
import { join } from 'node:path'
import { LocalProcess } from '../../node/cluster/local/local-process.ts'
import { Database } from '../../node/postgres/database.ts'
import { parseStoreUrl } from '../../node/postgres/store-options.ts'
import type { Clock } from '../../runtime/contracts/clock.ts'

export interface StoreNodesOptions {
  readonly url: string
  readonly folder: string
  readonly clock: Clock
  /** Arguments of `troupe serve`. */
  readonly words: readonly string[]
}

export class StoreNodes {
  /** The `store` option for one more node. */
  readonly store: { readonly url: string; readonly secret: string }
  readonly #options: StoreNodesOptions
  readonly #processes = new Map<string, LocalProcess>()

  constructor(options: StoreNodesOptions) {
    const url = new URL(parseStoreUrl(options.url).connectionString)
    url.searchParams.set('schema', `troupe_scenario_${randomBytes(6).toString('hex')}`)
    this.store = { url: url.href, secret: randomBytes(32).toString('hex') }
    this.#options = options
  }

  get nodes(): readonly { readonly name: string; readonly pid: number | undefined }[] {
    return [...this.#processes].map(([name, { isOver, pid }]) => ({ name, pid: isOver ? undefined : pid }))
  }

  async start(name: string): Promise<void> {
    const running = this.#processes.get(name)
    if (running?.isOver === false) return await running.up()
    const { folder, clock, words } = this.#options
    const data = join(folder, name)
    if (running !== undefined) await rm(data, { recursive: true, force: true })
    const child = new LocalProcess({
      name,
      clock,
      words: ['serve', '--name', name, '--data', data, '--http', '127.0.0.1:0', ...words],
      env: { ...process.env, TROUPE_STORE: this.store.url, TROUPE_CLUSTER_SECRET: this.store.secret },
      heard: () => {},
      ended: () => {},
    })
    this.#processes.set(name, child)
    await child.up()
  }

  async kill(name: string): Promise<void> {
    await this.#processes.get(name)?.kill()
  }

  async end(name: string): Promise<void> {
    await this.#processes.get(name)?.stop()
  }

  /** Kills the nodes and drops the schema. */
  async stop(): Promise<void> {
    await Promise.all([...this.#processes.values()].map((child) => child.kill()))
    const database = new Database(parseStoreUrl(this.store.url))
    try {
      await database.query(`drop schema if exists ${database.schema} cascade`)
    } finally {
      await database.close()
    }
  }
}
