// The attributes of a room's callers where the room must not store them. They outlast a passivation and a restart in this
// thread's memory, and a move of the running room takes them along.
import type { Cell } from '../../../runtime/cell.ts'

export type Attributes = Readonly<Record<string, unknown>>

/** A room that goes on elsewhere leaves its entry behind, so the oldest are dropped. */
const roomsMost = 100_000
const byHost = new WeakMap<Cell['host'], Map<string, Map<string, Attributes>>>()

export class LoginAttributes {
  /** By connection. */
  readonly all: Map<string, Attributes>
  readonly #rooms: Map<string, Map<string, Attributes>>
  readonly #path: string

  constructor({ host, path }: Cell) {
    this.#rooms = byHost.get(host) ?? new Map<string, Map<string, Attributes>>()
    byHost.set(host, this.#rooms)
    this.#path = path
    this.all = this.#rooms.get(path) ?? new Map<string, Attributes>()
  }

  set(id: string, attributes: Attributes): void {
    if (Object.keys(attributes).length === 0) return this.delete(id)
    this.all.set(id, attributes)
    this.#rooms.delete(this.#path)
    this.#rooms.set(this.#path, this.all)
    if (this.#rooms.size > roomsMost) this.#rooms.delete(this.#rooms.keys().next().value ?? '')
  }

  delete(id: string): void {
    this.all.delete(id)
    if (this.all.size === 0) this.#rooms.delete(this.#path)
  }
}
