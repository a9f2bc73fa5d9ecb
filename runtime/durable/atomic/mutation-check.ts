// In strict mode, warns when code other than the running handler changes the state of an entity with events.
import { warnOnce } from '../../cell/diagnostics/warn-once.ts'
import type { Cell } from '../../cell/cell.ts'

/** Each check encodes the whole state, so the checks end when it outgrows this. */
const checkedBytes = 65_536

export class MutationCheck {
  readonly #cell: Cell
  /** The state after its last event. */
  #expected: Uint8Array | 'unknown' | 'uncheckable' = 'unknown'

  constructor(cell: Cell) {
    this.#cell = cell
  }

  /** The state has changed in a way that is stored. */
  accept(): void {
    if (this.#expected === 'uncheckable') return
    const bytes = this.#encode(this.#cell.state)
    this.#expected =
      bytes === undefined || bytes.byteLength > checkedBytes ? 'uncheckable' : new Uint8Array(bytes)
  }

  /** @param suspect the code that has had access to this state @returns whether it has changed the state */
  check(suspect: string, state: unknown): boolean {
    if (this.#expected === 'unknown') this.accept()
    if (typeof this.#expected === 'string') return false
    const bytes = this.#encode(state)
    if (bytes !== undefined && Buffer.compare(bytes, this.#expected) === 0) return false
    warnOnce(
      this.#cell,
      `${suspect} changed the state outside an event, so the change is not stored. Use self.persist, or change a copy.`,
    )
    this.accept()
    return true
  }

  #encode(data: unknown): Uint8Array | undefined {
    try {
      return this.#cell.host.durability?.codec.encode(
        { state: { version: 0, data, shared: [] } },
        'check a state',
      )
    } catch {
      return undefined
    }
  }
}
