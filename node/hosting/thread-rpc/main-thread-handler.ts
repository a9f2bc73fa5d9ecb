// Handles the RPCs that only the main thread serves: lookups, activation, remote spawns and the journal.
import { invariant } from '../../../runtime/base/invariant.ts'
import { finishVisits } from '../visits/visit-finisher.ts'
import { prepareStart } from '../directory/entity-start.ts'
import { threadTable } from './rpc-table.ts'
import type { IdTranslator } from '../../../transports/link/id-translation.ts'
import type { EntityStartDeps } from '../directory/entity-start.ts'
import type { Home } from '../../../transports/link/record.ts'
import type { HomeEntry } from '../directory/home-table.ts'
import type { EntityLookup, EntityStart } from './thread-protocol.ts'
import type { Endpoint } from '../threads/endpoint.ts'
import type { Host } from '../../../runtime/cell/cell.ts'

export interface MainThreadHandlerDeps extends EntityStartDeps {
  readonly ids: IdTranslator
  readonly host: Host
  /** It is constructed later. */
  endpoint(): Endpoint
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
    'end-visits': (visits, thread) => {
      const { directory, journal, endpoint } = this.#deps
      invariant(journal !== undefined, 'A node without a journal has made a visit')
      return finishVisits({ directory, journal, endpoint: endpoint() }, thread, visits)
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

  #prepare(entry: HomeEntry): Promise<EntityStart | undefined> {
    return new Promise((resolve) => prepareStart(this.#deps, entry, resolve))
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
