// Local processes for a scenario on PostgreSQL. They use a temporary schema, and every start of a trusted
// node gets an empty disk.
import { randomBytes } from 'node:crypto'
import { rm } from 'node:fs/promises'
import { join } from 'node:path'
import { LocalProcess } from '../../node/cluster/local/local-process.ts'
import { LocalTrust, passphraseFileIn } from '../../node/cluster/local/local-trust.ts'
import { openClusterKeys } from '../../node/stores/postgres/cluster-keys.ts'
import { Database } from '../../node/stores/postgres/database.ts'
import { parseStoreUrl } from '../../node/store-options.ts'
import {
  readFacts,
  storeJoinTokens,
  trustedAddresses,
} from '../../node/stores/postgres/untrusted/admission.ts'
import type { JoinKind } from '../../node/cluster/trust/join/token-store.ts'
import type { Clock } from '../../runtime/contracts/clock.ts'

export interface StoreNodesOptions {
  readonly url: string
  readonly folder: string
  readonly clock: Clock
  /** Kinds of the untrusted nodes, by name. */
  readonly kinds: Readonly<Record<string, JoinKind>>
  /** Arguments of `troupe serve`. */
  readonly words: readonly string[]
}

interface Launch {
  readonly args: readonly string[]
  readonly env: Readonly<Record<string, string | undefined>>
}

export class StoreNodes {
  /** The `store` option for one more node. */
  readonly store: { readonly url: string; readonly secret: string }
  readonly #options: StoreNodesOptions
  readonly #processes = new Map<string, LocalProcess>()
  #trust: Promise<LocalTrust> | undefined

  constructor(options: StoreNodesOptions) {
    const url = new URL(parseStoreUrl(options.url).connectionString)
    url.searchParams.set('schema', `troupe_scenario_${randomBytes(6).toString('hex')}`)
    this.store = { url: url.href, secret: randomBytes(32).toString('hex') }
    this.#options = options
  }

  get nodes(): readonly { readonly name: string; readonly pid: number | undefined }[] {
    return [...this.#processes]
      .toSorted(([a], [b]) => a.localeCompare(b, 'en', { numeric: true }))
      .map(([name, { isOver, pid }]) => ({ name, pid: isOver ? undefined : pid }))
  }

  /** Untrusted nodes need the addresses of the trusted ones, and local nodes those of the relays. */
  async startAll(names: readonly string[]): Promise<void> {
    for (const kind of ['trusted', 'proxy', 'local'])
      await Promise.all(names.filter((name) => this.#kindOf(name) === kind).map((name) => this.start(name)))
  }

  async start(name: string): Promise<void> {
    const running = this.#processes.get(name)
    if (running?.isOver === false) return await running.up()
    const { clock, words } = this.#options
    const kind = this.#kindOf(name)
    const { args, env } = kind === 'trusted' ? await this.#trusted(name) : await this.#untrusted(name, kind)
    const child = new LocalProcess({
      name,
      clock,
      words: ['serve', '--name', name, ...args, '--http', '127.0.0.1:0', ...words],
      env: { ...process.env, ...env },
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
    await using database = new Database(parseStoreUrl(this.store.url))
    await database.query(`drop schema if exists ${database.schema} cascade`)
  }

  #kindOf(name: string): JoinKind {
    return this.#options.kinds[name] ?? 'trusted'
  }

  async #trusted(name: string): Promise<Launch> {
    const data = join(this.#options.folder, name)
    await rm(data, { recursive: true, force: true })
    return {
      args: ['--data', data],
      env: { TROUPE_STORE: this.store.url, TROUPE_CLUSTER_SECRET: this.store.secret },
    }
  }

  /** Enrols the node at its first start. Its process gets neither the URL nor the secret. */
  async #untrusted(name: string, kind: JoinKind): Promise<Launch> {
    const { folder, clock } = this.#options
    const trust = await (this.#trust ??= LocalTrust.open(folder, clock))
    await using database = new Database(parseStoreUrl(this.store.url))
    const facts = await readFacts(database)
    const seeds = trustedAddresses(facts)
    if (!(await trust.has(name))) {
      const keys = await openClusterKeys(database, this.store.secret)
      const { token } = await storeJoinTokens({ database, keys, clock }, () => seeds).create({ kind })
      await trust.joinWith(name, token)
    }
    const relays = [...facts.members()].filter((one) => kind === 'local' && one.kind === 'proxy')
    const args = [
      `--cluster=${join(folder, name)}`,
      `--passphrase-file=${passphraseFileIn(folder)}`,
      ...seeds.map((address) => `--seed=${address}`),
      ...relays.flatMap(({ addresses }) => addresses.map((address) => `--relay=${address}`)),
    ]
    return { args, env: { TROUPE_STORE: undefined, TROUPE_CLUSTER_SECRET: undefined } }
  }
}
