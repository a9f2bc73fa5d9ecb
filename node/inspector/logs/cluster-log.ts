// Keeps this node's log store in a file, and reads and erases the stores of all trusted nodes.
//
// A node that is absent during an erasure learns of it from the others: at its start, every minute, and from each
// reader, which passes on what it knows before the node answers.
import { readFileSync } from 'node:fs'
import { basename, dirname, join } from 'node:path'
import { replaceDurably } from '../../../runtime/contracts/disk-writes.ts'
import { Mutex } from '../../../runtime/base/mutex.ts'
import { SystemDurableDisk } from '../../platform/system/system-durable-disk.ts'
import { packageVersion } from '../../platform/version.ts'
import { lostNodes } from '../cluster-monitor.ts'
import { groupKey, listedEntries, LogStore } from './log-store.ts'
import type { AppContext } from '../../apps/app-context.ts'
import type { LogRecord } from '../../platform/logging/log-record.ts'
import type { LogErasure, TenantAt } from './log-erasure.ts'
import type { ErrorGroup, LogFilter, LogPage, SavedLog } from './log-store.ts'

const saveEveryMs = 5_000
const catchUpEveryMs = 60_000
const answerMs = 2_000

export interface LogView extends LogPage {
  /** Nodes that are lost, did not respond, or do not run the inspector. */
  readonly incomplete: readonly string[]
}

interface Answers<T> {
  readonly answers: T[]
  readonly incomplete: string[]
}

type App = Omit<AppContext, 'state'>

export class ClusterLog {
  readonly #app: App
  readonly #file: string
  readonly #store: LogStore
  #savedRevision = 0
  readonly #saving = new Mutex()

  constructor(app: App) {
    this.#app = app
    this.#file = join(app.dataDir, 'logs.json')
    this.#store = this.#load()
    this.#store.expire(app.node.runtime.host.clock.wall())
    app.node.nodeLog.followers.add(this.#add)
    app.peers.provide('logs', ({ filter, erasures }: { filter: LogFilter; erasures: LogErasure[] }) => {
      for (const erasure of erasures) this.#store.erase(erasure)
      return this.#store.read(filter)
    })
    app.peers.provide('log-erasures', () => this.#store.erasures)
    app.peers.provide('erase-logs', (erasure: LogErasure) => this.#eraseHere(erasure))
    app.upkeep(saveEveryMs, 'save the recent logs', () => this.#save())
    app.upkeep(catchUpEveryMs, 'apply erasures to the logs', () => this.#catchUp())
    void this.#catchUp()
  }

  async read(given: LogFilter): Promise<LogView> {
    const filter = Object.fromEntries(Object.entries(given).filter(([, value]) => value !== undefined))
    const { answers, incomplete } = await this.#askOthers<LogPage>('logs', {
      filter,
      erasures: this.#store.erasures,
    })
    const pages = [this.#store.read(filter), ...answers]
    const byLine = Map.groupBy(
      pages.flatMap(({ groups }) => groups),
      groupKey,
    )
    return {
      entries: pages
        .flatMap(({ entries }) => entries)
        .toSorted((a, b) => b.time - a.time)
        .slice(0, listedEntries),
      groups: Array.from(byLine.values(), (same) => same.reduce(merged)).toSorted(
        (a, b) => b.lastMs - a.lastMs,
      ),
      incomplete: [...new Set([...incomplete, ...this.#lostNodes()])],
    }
  }

  async erase(actor: Omit<LogErasure, 'atMs'>): Promise<boolean> {
    const erasure = { ...actor, atMs: Math.ceil(this.#app.node.runtime.host.clock.wall()) }
    const [here, { answers }] = await Promise.all([
      this.#eraseHere(erasure),
      this.#askOthers<boolean>('erase-logs', erasure),
    ])
    return here || answers.includes(true)
  }

  async close(): Promise<void> {
    this.#app.node.nodeLog.followers.delete(this.#add)
    await this.#save()
  }

  readonly #add = (record: LogRecord): void => this.#store.add(record, () => this.#releaseOf(record))

  #lostNodes(): string[] {
    const { node, peers } = this.#app
    const members = [node.name, ...peers.names].map((name) => ({ name }))
    return lostNodes(node, members).map(({ name }) => name)
  }

  #releaseOf({ path }: LogRecord): string {
    const { definitions, runtime, name } = this.#app.node
    const definition = definitions.find(path.split('/', 1).join(''))
    const code =
      definition === undefined
        ? `Troupe ${packageVersion()}`
        : `${definition.name} version ${definition.version}`
    return `${code}, started on ${name} at ${new Date(runtime.startedAtWallMs).toISOString().slice(0, 19)}Z`
  }

  async #eraseHere(erasure: LogErasure): Promise<boolean> {
    const hasErased = this.#store.erase(erasure)
    await this.#save()
    return hasErased
  }

  async #catchUp(): Promise<void> {
    this.#store.expire(this.#app.node.runtime.host.clock.wall())
    const { answers } = await this.#askOthers<LogErasure[]>('log-erasures', null)
    for (const erasure of answers.flat()) this.#store.erase(erasure)
  }

  async #askOthers<T>(method: string, input: unknown): Promise<Answers<T>> {
    const { peers, clock, signal } = this.#app
    const { names } = peers
    const results = await Promise.allSettled(
      names.map((name) => clock.withTimeout(answerMs, () => peers.call<T>(name, method, input), signal)),
    )
    return {
      answers: results.filter((result) => result.status === 'fulfilled').map(({ value }) => value),
      incomplete: names.filter((_, index) => results[index]?.status === 'rejected'),
    }
  }

  /** The same entries have gone to the node's log, so an unreadable file must not stop the node. */
  #load(): LogStore {
    const tenantAt: TenantAt = (path) => this.#app.node.runtime.host.tenancy?.tenantAt(path)
    try {
      const saved = JSON.parse(readFileSync(this.#file, 'utf8')) as SavedLog
      if (saved.version === 1) return new LogStore(saved, tenantAt)
      this.#app.log.warn(`Cannot read ${this.#file}, and replaces it: its version is unknown`)
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'ENOENT')
        this.#app.log.warn(`Cannot read ${this.#file}, and replaces it: ${String(error)}`)
    }
    return new LogStore(undefined, tenantAt)
  }

  /** Writes are in sequence, so that an earlier one cannot bring back what has been erased. */
  #save(): Promise<void> {
    return this.#saving.run(async () => {
      const { revision } = this.#store
      // A simulated node must not wait for real files.
      if (revision === this.#savedRevision || this.#app.clock.isSimulated) return
      const [name, bytes] = [basename(this.#file), Buffer.from(JSON.stringify(this.#store))]
      await replaceDurably(new SystemDurableDisk(), dirname(this.#file), name, bytes, `${name}.tmp`)
      this.#savedRevision = revision
    })
  }
}

function merged(a: ErrorGroup, b: ErrorGroup): ErrorGroup {
  const { firstMs, firstRelease } = a.firstMs <= b.firstMs ? a : b
  return { ...(a.lastMs >= b.lastMs ? a : b), count: a.count + b.count, firstMs, firstRelease }
}
