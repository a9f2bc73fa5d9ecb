// Handles the RPCs that only the main thread serves: lookups, activation, remote spawns and the journal.
import { Fault } from '../../../runtime/faults/fault.ts'
import { threadTable } from './rpc-table.ts'
import type { IdTranslator } from '../../../transports/link/id-translation.ts'
import type { NodeDirectory } from '../directory/node-directory.ts'
import type { Home } from '../../../transports/link/record.ts'
import type { HomeEntry } from '../directory/home-table.ts'
import type { EntityLookup, EntityStart, JournalRecovery } from './thread-protocol.ts'
import type { Host } from '../../../runtime/cell/cell.ts'
import type { JournalServer } from './journal/journal-server.ts'

export interface MainThreadHandlerDeps {
  readonly directory: NodeDirectory
  readonly ids: IdTranslator
  readonly host: Host
  /** Undefined on a node without a journal. */
  readonly journal: JournalServer | undefined
  isDurable(entityType: string): boolean
  /** The workers that an entity's type hashes to; none for other paths. */
  hashedThreads(path: string): readonly number[]
}

export class MainThreadHandler {
  readonly #deps: MainThreadHandlerDeps

  constructor(deps: MainThreadHandlerDeps) {
    this.#deps = deps
  }

  readonly #methods = threadTable({
    resolve: (path, thread) =>
      new Promise((resolve) =>
        this.#deps.directory.resolve(path, (home) => resolve(this.#homeFor(thread, home))),
      ),
    awaken: async ({ path, waitMs }, thread) => {
      const entry = this.#deps.directory.reserve(path, thread)
      const found = (entry && (await this.#prepare(entry))) ?? (await this.#awaken(path, waitMs, thread))
      return { found, threads: this.#deps.hashedThreads(path) }
    },
    'node-request': (request) => this.#deps.host.services?.call(request),
    'start-far': ({ child, owner }) => this.#deps.host.remoteSpawner?.start(child, owner).then(() => null),
  })

  /** @returns undefined for any other method */
  handle(thread: number, method: string, input: unknown): unknown {
    return (
      this.#methods.get(method)?.handle(input, thread) ?? this.#deps.journal?.handle(thread, method, input)
    )
  }

  /** Returns undefined if the entity has lost its home while its records were read. */
  async #prepare(entry: HomeEntry): Promise<EntityStart | undefined> {
    const { directory, journal, isDurable } = this.#deps
    const { order, thread, top: id } = entry
    const { version, epoch, idleMs, leavesEarly } = order
    if (journal === undefined || !isDurable(order.definition))
      return { version, epoch, idleMs, leavesEarly, recovery: null }
    const { promise, resolve } = Promise.withResolvers<EntityStart | undefined>()
    const finish = (recovery: JournalRecovery | Fault): void => {
      entry.abandonRecovery = undefined
      if (directory.homes.get(id) === entry) resolve({ version, epoch, idleMs, leavesEarly, recovery })
      else if (!Fault.is(recovery)) journal.release({ id, epoch: recovery.epoch })
    }
    entry.abandonRecovery = () => resolve(undefined)
    journal
      .recover(thread, { id, epoch: null })
      .then(finish, (error: unknown) => finish(Fault.wrap(error, 'call-failed', `Cannot recover "${id}"`)))
    return await promise
  }

  #awaken(path: string, waitMs: number, thread: number): Promise<EntityLookup> {
    const { directory, host } = this.#deps
    return new Promise((resolve) =>
      directory.awaken(path, waitMs, (found) =>
        resolve(
          typeof found === 'string'
            ? { reason: found, failure: host.asks.failureOf?.(path) ?? null }
            : this.#homeFor(thread, found),
        ),
      ),
    )
  }

  /** Translates a home for a worker, which reaches other nodes through the main thread. */
  #homeFor(thread: number, home: Home | undefined): Home | null {
    return home === undefined ? null : this.#deps.ids.homeOut(home, thread)
  }
}
