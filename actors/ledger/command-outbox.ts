// Keeps audit entries on this node's disk until the log has them, so that neither a crash nor a lost quorum loses one.
import { randomUUID } from 'node:crypto'
import { mkdirSync, readdirSync } from 'node:fs'
import { open, readFile, rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { Fault, Mutex } from 'troupe'
import { EventFile } from './event-file.ts'
import { tileSize } from './tile.ts'
import { tryParseJson } from '../shared/values.ts'
import type { AppContext } from 'troupe'
import type { Tree } from './tree.ts'
import type { Writer } from './writer.ts'

/** How long a command waits for the log before it relies on the local copy of its entry. */
const logWaitMs = 1_000

interface Log {
  readonly writer: Writer
  tree(): Promise<Tree>
  /** A size that the log has reached. */
  knownSize(): number
}

/**
 * A file named `v1-SIZE-UUID` has one entry of a command, and `v2-SIZE-UUID` a line for each of several events. Their
 * indexes in the log cannot be lower than SIZE.
 */
export class CommandOutbox {
  readonly #folder: string
  readonly #log: Log
  readonly #recovery = new Mutex()
  readonly #saves = new Set<Promise<unknown>>()
  /** The files of an earlier process. */
  #leftovers: string[]
  #events: EventFile | undefined
  #size = 0
  #hasQueued = false

  constructor({ dataDir }: Pick<AppContext, 'dataDir'>, log: Log) {
    this.#folder = join(dataDir, 'outbox')
    this.#log = log
    mkdirSync(this.#folder, { recursive: true })
    this.#leftovers = readdirSync(this.#folder).filter((name) => /^v[12]-/.test(name))
  }

  /** Resolves once the log or the disk has the entry, which must be unique. Rejects with `ledger-unavailable`. */
  async record(json: string): Promise<void> {
    const file = this.#newPath('v1')
    const saved = this.#save(file, json)
    const appended = Promise.try(() => this.#log.writer.write(json)).then(
      ({ index }) => {
        this.#size = index
        return true
      },
      () => false,
    )
    const [isAppended, failure] = await Promise.all([
      Promise.race([appended, sleep(logWaitMs, false, { ref: false })]),
      saved,
    ])
    // A file that stays is removed by the next recovery.
    const removed = appended
      .then((isDone) => (isDone ? rm(file, { force: true }) : undefined))
      .catch(() => {})
    if (isAppended) await removed
    if (isAppended || failure === undefined) return
    throw new Fault('ledger-unavailable', `Cannot record the command in the log or on disk: ${failure}`, {
      hint: `Make ${this.#folder} writable, or restore the quorum.`,
    })
  }

  /** Appends an event that nobody waits for. Equal entries have the same time and so share a file, where they are counted. */
  async recordEvent(json: string, atMs: number): Promise<void> {
    const appended = this.#log.writer.write(json)
    const keep = async (): Promise<void> => {
      this.closeEvents(atMs)
      this.#events ??= new EventFile(this.#newPath('v2'), Math.floor(atMs / 1_000))
      await this.#events.keep(json, appended)
    }
    const [{ index }] = await Promise.all([appended, keep()])
    this.#size = index
  }

  /** Closes the file of events, unless it is the one for `nowMs`. */
  closeEvents(nowMs = Infinity): void {
    const file = this.#events
    if (file?.second === Math.floor(nowMs / 1_000)) return
    this.#events = undefined
    file?.close()
  }

  /** Waits for the files that are being written. */
  async saved(): Promise<void> {
    await Promise.all(this.#saves)
  }

  /** Appends the entries of an earlier process that the log does not have. */
  async recover(): Promise<void> {
    if (this.#leftovers.length === 0) return
    await this.#recovery.run(async () => {
      const missing = new Map<string, number>()
      let from = Infinity
      for (const name of this.#leftovers) {
        const text = await readFile(join(this.#folder, name), 'utf8')
        for (const json of text.split('\n').slice(0, -1).filter(isWhole))
          missing.set(json, (missing.get(json) ?? 0) + 1)
        from = Math.min(from, Number(name.split('-')[1]))
      }
      // An earlier attempt may still be queued.
      await this.#log.writer.flushed()
      if (this.#hasQueued && this.#log.writer.pending > 0) return
      const tree = await this.#log.tree()
      for (let start = from; start < tree.size; start += tileSize - (start % tileSize)) {
        const end = Math.min(tree.size, start + tileSize - (start % tileSize))
        for (const leaf of await tree.leaves(start, end)) {
          const json = leaf.replace(/^\{"index":\d+,/, '{')
          const count = missing.get(json) ?? 0
          if (count > 0) missing.set(json, count - 1)
        }
      }
      this.#hasQueued = true
      const entries = [...missing].flatMap(([json, count]) => Array.from({ length: count }, () => json))
      // Entries begin with their time.
      await Promise.all(entries.toSorted().map(async (json) => this.#log.writer.write(json)))
      const names = this.#leftovers
      this.#leftovers = []
      await Promise.all(names.map((name) => rm(join(this.#folder, name), { force: true })))
    })
  }

  #newPath(version: string): string {
    return join(this.#folder, `${version}-${Math.max(this.#size, this.#log.knownSize())}-${randomUUID()}`)
  }

  /** Resolves to the reason of a failure. */
  #save(file: string, json: string): Promise<string | undefined> {
    const write = async (): Promise<undefined> => {
      await writeFile(file, `${json}\n`, { flush: true, mode: 0o600 })
      // Windows cannot sync a folder.
      if (process.platform === 'win32') return
      await using folder = await open(this.#folder)
      await folder.sync()
    }
    const saving: Promise<string | undefined> = write()
      .catch(String)
      .finally(() => this.#saves.delete(saving))
    this.#saves.add(saving)
    return saving
  }
}

/** A full disk or a power failure can leave a part of a line. */
function isWhole(line: string): boolean {
  return tryParseJson(line) !== undefined
}
