// Owns the callbacks of one open resource, so that what they do after its disposal has begun can be recognized.
import { resourcesClosed } from '../cell-flags.ts'
import { contextOwner } from '../context.ts'
import { Fault } from '../../faults/fault.ts'
import type { Self } from '../../definitions/actor.ts'
import type { Cell } from '../cell.ts'
import type { Clock } from '../../contracts/clock.ts'
import type { Owner } from '../context.ts'

export class ResourceOwner implements Owner {
  readonly name: string
  readonly #cell: Cell
  readonly #actor: Owner
  /**
   * `closed`: the disposer has returned, but the callbacks in this context need not have ended. They may belong to a
   * shared connection that the resource was the first to use. `ended`: they are known to be the old resource's.
   */
  #phase: 'open' | 'closing' | 'closed' | 'ended' = 'open'
  /** Whether the running callback has taken its ref from a `self` whose resources are gone. */
  #usesOldSelf = false

  constructor(cell: Cell, name: string) {
    this.#cell = cell
    this.name = name
    this.#actor = cell.host.ownerOf(cell)
  }

  get path(): string {
    return this.#actor.path
  }

  get clock(): Clock {
    return this.#cell.host.clock
  }

  beginClosing(): void {
    const { host } = this.#cell
    this.#phase = 'closing'
    host.dropsResourceTells = true
  }

  /** A resource that emits events is the connection itself. */
  endClosing(resource: unknown): void {
    this.#phase = typeof (Object(resource) as { emit?: unknown }).emit === 'function' ? 'ended' : 'closed'
  }

  noteSelf(cell: Cell, self: Self): void {
    this.#usesOldSelf = cell.self !== self || (cell.flags & resourcesClosed) !== 0
  }

  dropsTellTo(target: { readonly path: string }): boolean {
    if (this.#phase === 'open' || (this.#phase === 'closed' && !this.#usesOldSelf)) return false
    return target.path === this.path
  }

  rejected(reason: unknown): void {
    if (this.#isOver) this.report(reason)
    else this.#actor.rejected(reason)
  }

  threw(error: unknown): boolean {
    if (this.#phase === 'open') return this.#actor.threw?.(error) === true
    if (this.#isOver || this.#actor.threw?.(error) !== true) this.report(error)
    return true
  }

  /** The abort that the disposal has caused is no failure. */
  report(error: unknown): void {
    const { code } = Object(error) as { code?: unknown }
    if (code === 'ABORT_ERR' || code === 'ERR_STREAM_PREMATURE_CLOSE') return
    const fault = Fault.wrap(error, 'hook-failed', `Cannot dispose resource "${this.name}" of "${this.path}"`)
    this.#cell.host.events.emit('hook-failed', this.#cell, fault)
  }

  get #isOver(): boolean {
    return this.#phase === 'closing' || this.#phase === 'ended'
  }
}

/** The resource whose callback is running, if any. */
export function runningResource(): ResourceOwner | undefined {
  const owner = contextOwner()
  return owner instanceof ResourceOwner ? owner : undefined
}
