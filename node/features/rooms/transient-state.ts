// A room's transient state: built, carried to its next thread or node, and given up if the code there cannot use it.
import { hash } from 'node:crypto'
import { copyData } from '../../../runtime/base/copy-data.ts'
import { addNewFields, gainsFields } from '../../../runtime/durable/state/state-fields.ts'
import { findSharedObjects, restoreSharedObjects } from '../../../runtime/durable/state/shared-objects.ts'
import { hangMonitorOf } from '../../hosting/entities/hang-monitor.ts'
import type { Cell } from '../../../runtime/cell/cell.ts'
import type { CarriedTransient, RoomContext } from '../../../runtime/durable/room-context.ts'
import type { Fault } from '../../../runtime/faults/fault.ts'
import type { Envelope } from '../../../runtime/protocol/envelope.ts'

/** Bugs in a row of one of a room's handlers, after which carried transient state is rebuilt, or the handler is listed. */
const roomBugsMax = 5

interface Streak {
  count: number
  unlist?: () => void
}

export class TransientState {
  value: unknown
  readonly #cell: Cell
  #isBuilt = false
  /** Set if it was built elsewhere. */
  #origin: { readonly code: string } | undefined
  /** By handler. */
  #streaks: Map<string, Streak> | undefined

  constructor(cell: Cell) {
    this.#cell = cell
  }

  start(): void {
    if (!this.#isBuilt) this.rebuild()
  }

  /** Entities must share neither their state's objects nor a module's with it. */
  rebuild(): void {
    const { definition, state } = this.#cell
    this.value = copyData(definition.spec.transient?.(copyData(state)))
    this.#isBuilt = true
    this.#origin = undefined
  }

  carry(): CarriedTransient | undefined {
    const [{ host, definition }, data] = [this.#cell, this.value]
    if (data === undefined) return undefined
    const problem = host.findPayloadProblem(data)
    if (problem === undefined)
      return {
        version: definition.version,
        code: this.#origin?.code ?? this.#code,
        data,
        shared: findSharedObjects(data),
      }
    this.#warn(`The transient state is rebuilt instead of moved: ${problem.path} is ${problem.what}`)
    return undefined
  }

  /** Another version of the definition builds its own. */
  adopt({ version, code = '', data, shared }: CarriedTransient): void {
    if (version !== this.#cell.definition.version) return
    restoreSharedObjects(data, shared)
    if (this.#isBuilt && gainsFields(this.value, [])) addNewFields(data, this.value)
    this.value = data
    this.#isBuilt = true
    this.#origin = { code }
  }

  failed({ name, call, origin }: Envelope, fault: Fault): ReturnType<RoomContext['failed']> {
    this.#streaks ??= new Map<string, Streak>()
    const streak = this.#streaks.get(name) ?? { count: 0 }
    this.#streaks.set(name, streak)
    if (++streak.count < roomBugsMax) return 'log'
    const isTick = origin?.isAsk === false && origin.receipt === undefined && call?.isExternal !== true
    // The digest does not cover the functions that a handler calls. A tick has no input that could be at fault instead.
    if (this.#origin !== undefined && (isTick || this.#origin.code !== this.#code)) {
      this.#warn(`The transient state is rebuilt, because "${name}" keeps failing since it has moved here`)
      return 'restart'
    }
    if (!isTick) return 'log'
    const { host, path } = this.#cell
    streak.unlist ??= hangMonitorOf(host).watchStep({
      path,
      name: `${name}, which keeps failing`,
      keepsFailing: true,
      end: () => this.endStreak(name),
    })
    if (Number.isInteger(Math.log10(streak.count)))
      this.#warn(`${fault.message} (${streak.count} times in a row)`)
    return 'ignore'
  }

  endStreak(name: string): void {
    this.#streaks?.get(name)?.unlist?.()
    this.#streaks?.delete(name)
  }

  stop(): void {
    for (const name of this.#streaks?.keys() ?? []) this.endStreak(name)
  }

  get #code(): string {
    const { spec } = this.#cell.definition
    const functions = Object.values<unknown>({ ...spec })
      .concat(Object.values(Object(spec.on) as Record<string, unknown>))
      .filter((one) => typeof one === 'function')
    return hash('sha1', functions.join(), 'base64url')
  }

  #warn(message: string): void {
    this.#cell.host.events.log('warn', this.#cell, message)
  }
}
