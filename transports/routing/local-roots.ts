// The roots that accept messages in this runtime.
import { settling } from '../../runtime/cell/cell-flags.ts'
import { findInAncestors } from '../../runtime/contracts/path.ts'
import { hostedCell } from './local-delivery.ts'
import { subtree } from '../../runtime/migration/quiesce.ts'
import type { Home } from '../link/record.ts'
import type { Host } from '../../runtime/cell/cell.ts'

export class LocalRoots {
  readonly #host: Host
  readonly #epochs = new Map<string, number>()
  readonly #settling = new Set<string>()

  /** The cluster's roots below an entity's path. They can live apart from that entity. */
  readonly nested: Set<string> = new Set()

  constructor(host: Host) {
    this.#host = host
  }

  /** Undefined unless the root is local. */
  epochOf(rootPath: string): number | undefined {
    return this.#epochs.get(rootPath)
  }

  /** Whether the path names a local actor or lies below a local root, so that no other runtime can host it. */
  has(path: string): boolean {
    const rootPath = findInAncestors(path, (above) =>
      this.#epochs.has(above) || this.nested.has(above) ? above : undefined,
    )
    return (
      (rootPath !== undefined && this.#epochs.has(rootPath)) || hostedCell(this.#host, path) !== undefined
    )
  }

  add(home: Home): void {
    // The cells of an aborted move keep the flag that they had at the capture.
    if (((this.#host.cellAt(home.top)?.flags ?? 0) & settling) !== 0) this.#settling.add(home.top)
    this.#epochs.set(home.top, home.epoch)
  }

  /** The root has stopped or was captured. */
  delete(rootPath: string): void {
    this.#settling.delete(rootPath)
    this.#epochs.delete(rootPath)
  }

  /** While routes to a root's previous home drain, local sends go through the router, behind returned messages. */
  setSettling(rootPath: string, isSettling: boolean): void {
    if (isSettling === this.#settling.has(rootPath)) return
    if (isSettling) this.#settling.add(rootPath)
    else this.#settling.delete(rootPath)
    const root = this.#host.cellAt(rootPath)
    for (const cell of root === undefined ? [] : subtree(root))
      cell.flags = isSettling ? cell.flags | settling : cell.flags & ~settling
  }

  settlingRootOf(path: string): string | undefined {
    if (this.#settling.size === 0) return undefined
    return findInAncestors(path, (rootPath) => (this.#settling.has(rootPath) ? rootPath : undefined))
  }
}
