// Answers: what those are told whose marker has come to its root, or to the border in front of it, or to nobody.
import type { RemoteAddress } from '../../runtime/contracts/remote-address.ts'
import type { LinkRegistry } from '../link/links.ts'
import type { LocalRoots } from './local-roots.ts'
import type { RouteCache } from './route-cache.ts'
import type { Home } from '../link/record.ts'

/** What is known in the runtime that answers. */
export interface AnswerDeps {
  readonly local: Pick<LocalRoots, 'epochOf'>
  readonly map: RouteCache
  readonly links: LinkRegistry
  /** One of its own has come. */
  flushed(id: number, home: Home | undefined): void
}

/** A marker's number, and the runtime that waits for it. */
interface Marker {
  readonly id: number
  readonly replyTo: number
}

export class Answers {
  readonly #thread: number
  readonly #deps: AnswerDeps

  /** @param thread this runtime's own number */
  constructor(thread: number, deps: AnswerDeps) {
    this.#thread = thread
    this.#deps = deps
  }

  /** Whether this runtime stands on the border between those that ask and the root: then it may answer in the root's place. */
  isFor(from: number, to: RemoteAddress): boolean {
    return this.#deps.map.to(to)?.crossesBoundary(from, this.#thread) === true
  }

  /** What was sent before the marker has arrived, and whoever sent it may send here. */
  here(rootPath: string, marker: Marker): void {
    const { local, map } = this.#deps
    const epoch = local.epochOf(rootPath) ?? map.get(rootPath)?.home.epoch ?? 0
    this.#give(marker, { top: rootPath, thread: this.#thread, epoch })
  }

  /** Nobody has the name: whoever waits for that looks for the way anew. */
  nobody(marker: Marker): void {
    this.#give(marker)
  }

  #give({ id, replyTo }: Marker, home?: Home): void {
    if (replyTo === this.#thread) this.#deps.flushed(id, home)
    else this.#deps.links.when(replyTo, (link) => link?.flushed(id, home ?? null))
  }
}
