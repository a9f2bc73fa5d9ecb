// Handles the RPCs that only the main thread serves: lookups, activation, remote spawns and the journal.
import type { NodeRequest } from '../../runtime/contracts/node-services.ts'
import type { IdTranslator } from '../../transports/link/id-translation.ts'
import type { ThreadCalls } from './thread-protocol.ts'
import type { NodeDirectory } from '../threads/directory/node-directory.ts'
import type { Home } from '../../transports/link/record.ts'
import type { Host } from '../../runtime/cell.ts'
import type { JournalServer } from '../journal/proxy/journal-server.ts'

export interface MainThreadHandlerDeps {
  readonly office: NodeDirectory
  readonly border: IdTranslator
  readonly host: Host
  /** Undefined on a node without a journal. */
  readonly journal: JournalServer | undefined
}

export class MainThreadHandler {
  readonly #deps: MainThreadHandlerDeps

  constructor(deps: MainThreadHandlerDeps) {
    this.#deps = deps
  }

  /** @returns undefined for any other method */
  handle(thread: number, method: string, input: unknown): Promise<unknown> | undefined {
    const { office, host, journal } = this.#deps
    if (method === 'resolve')
      return new Promise((resolve) =>
        office.resolve(input as string, (home) => resolve(this.#homeFor(thread, home))),
      )
    if (method === 'node-request') return host.services?.call(input as NodeRequest)
    if (method === 'start-far') {
      const { child, owner } = input as ThreadCalls['start-far']['input']
      return host.remoteSpawner?.start(child, owner).then(() => null)
    }
    if (method !== 'awaken') return journal?.handle(thread, method, input)
    const { path, waitMs } = input as ThreadCalls['awaken']['input']
    return new Promise((resolve) =>
      office.awaken(path, waitMs, (found) =>
        resolve(typeof found === 'string' ? found : this.#homeFor(thread, found)),
      ),
    )
  }

  /** Translates a home for a worker, which reaches other nodes through the main thread. */
  #homeFor(thread: number, home: Home | undefined): Home | null {
    return home === undefined ? null : this.#deps.border.homeOut(home, thread)
  }
}
