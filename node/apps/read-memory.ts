// Counts the states and rows that a read holds in the memory budget.
//
// The size of a state is known only once it has been loaded. So a node loads only a few states of unknown size at a
// time, and the reads that wait take turns. A read that finds large states loads fewer still, because a burst of them
// from other nodes would delay the renewal of leases.
import { Fault } from '../../runtime/faults/fault.ts'
import { isPlainObject } from '../../runtime/base/predicates.ts'
import { memoryBudget, memoryRefusal } from '../platform/memory/memory-budget.ts'
import { estimateBytes } from '../../runtime/messaging/state-size.ts'
import { originalOf } from '../features/live-views/lazy-copy.ts'
import type { Alarm, Clock } from '../../runtime/contracts/clock.ts'

/** A state that was smaller at its last read does not wait for a turn. */
const smallStateBytes = 32_768
const smallPathsKept = 20_000
/** A read that holds less counts as a quiet client's. */
const smallReadBytes = 65_536
/** The largest state, and its record. */
const loadBytes = 2 * 16_777_216
const concurrentLoads = Math.min(64, Math.max(4, Math.floor(memoryBudget.capacityBytes / loadBytes)))
/** A load that takes longer probably waits for another node, and must not hold up the others. */
const turnMs = 500

/** What one read loads at a time. It begins with the least, and gains one for each state that it finds small. */
const loadWindow = { loadsLeast: 4, bytes: 2_097_152 }

interface LoadWindow {
  size: number
  running: number
}

const rowsSampled = 3
const valueBytes = 32

const loadsByClock = new WeakMap<Clock, StateLoads>()

/** The memory of one run of a read. */
export class ReadMemory {
  readonly #name: string
  readonly #loads: StateLoads
  readonly #window: LoadWindow = { size: loadWindow.loadsLeast, running: 0 }
  #bytes = 0
  /** Set once the read is refused or has ended. It then counts nothing more. */
  #end: { readonly refusal: Fault | undefined } | undefined

  /** @param clock the node's */
  constructor(name: string, clock: Clock) {
    this.#name = name
    this.#loads = loadsByClock.get(clock) ?? new StateLoads(clock)
    loadsByClock.set(clock, this.#loads)
  }

  /** @throws {Fault} `query-too-large` `requests-full` */
  async load(path: string, read: () => Promise<unknown>): Promise<unknown> {
    const loads = this.#loads
    const endTurn = loads.isSmall(path) ? undefined : await loads.turnFor(this.#window)
    try {
      this.throwIfRefused()
      const state = await read()
      const bytes = loads.bytesOf(originalOf(state))
      loads.noteSize(path, bytes)
      const fitting = Math.max(loadWindow.loadsLeast, Math.floor(loadWindow.bytes / bytes))
      this.#window.size = Math.min(this.#window.size + 1, fitting)
      this.#add(bytes)
      return state
    } finally {
      endTurn?.()
    }
  }

  /** @throws {Fault} `query-too-large` `requests-full` */
  hold(rows: readonly object[]): void {
    const step = Math.ceil(rows.length / rowsSampled)
    let bytes = 0
    for (let at = 0; at < rows.length; at += step) bytes += step * rowBytes(rows[at], 3)
    this.#add(bytes)
  }

  /** Call before the data is copied. @throws {Fault} `query-too-large` `requests-full` */
  holdBytes(bytes: number): void {
    this.#add(bytes)
  }

  /** Also for a read that has caught the refusal, because its result would lack data. */
  throwIfRefused(): void {
    if (this.#end?.refusal !== undefined) throw this.#end.refusal
  }

  release(): void {
    this.#end ??= { refusal: undefined }
    memoryBudget.release(this.#bytes)
    this.#bytes = 0
  }

  #add(bytes: number): void {
    const totalBytes = this.#bytes + bytes
    if (this.#end === undefined) {
      if (totalBytes > memoryBudget.capacityBytes) this.#end = { refusal: this.#tooLarge() }
      else if (memoryBudget.reserve(bytes, priorityOf(this.#bytes, totalBytes))) this.#bytes = totalBytes
      else this.#end = { refusal: memoryRefusal(`run "${this.#name}"`) }
    }
    this.throwIfRefused()
  }

  #tooLarge(): Fault {
    const mib = Math.floor(memoryBudget.capacityBytes / 2 ** 20)
    return new Fault('query-too-large', `Cannot run "${this.#name}": it reads more than ${mib} MiB`, {
      hint: 'Read fewer entities at a time, query their indexed fields instead, or give the node a larger heap.',
    })
  }
}

/** A row is plain data, and every query has some, so this leaves only unusual values to `estimateBytes`. */
function rowBytes(value: unknown, levels: number): number {
  if (typeof value === 'string') return valueBytes + value.length
  if (typeof value !== 'object' || value === null || value instanceof Date) return valueBytes
  if (levels > 0 && Array.isArray(value)) return valueBytes + value.length * rowBytes(value[0], levels - 1)
  if (levels === 0 || !isPlainObject(value)) return estimateBytes(value)
  let bytes = valueBytes
  for (const member of Object.values(value)) bytes += rowBytes(member, levels - 1)
  return bytes
}

/**
 * A read that holds over half of the budget may use the reserve too; only one read can hold that much. Others always hold
 * something, so a read that can never fit would otherwise be refused just before it is found too large, at every retry.
 */
function priorityOf(heldBytes: number, totalBytes: number): 'quiet' | 'normal' {
  return totalBytes <= smallReadBytes || heldBytes > memoryBudget.capacityBytes / 2 ? 'quiet' : 'normal'
}

type Start = (endTurn: () => void) => void

class StateLoads {
  readonly #clock: Clock
  readonly #smallPaths = new Set<string>()
  readonly #sizes = new WeakMap<object, { readonly bytes: number; readonly atMs: number }>()
  readonly #running = new Set<{ readonly sinceMs: number }>()
  /** The read whose turn is next comes first. */
  readonly #waiting = new Map<LoadWindow, Start[]>()
  #alarm: Alarm | undefined

  constructor(clock: Clock) {
    this.#clock = clock
  }

  isSmall(path: string): boolean {
    return this.#smallPaths.has(path)
  }

  /** Measuring a large dictionary lists its keys, so a kept state that reads share is measured once a second. */
  bytesOf(state: unknown): number {
    const nowMs = this.#clock.now()
    const known = this.#sizes.get(state as object)
    if (known !== undefined && nowMs - known.atMs < 1_000) return known.bytes
    const bytes = estimateBytes(state)
    if (bytes >= smallStateBytes && typeof state === 'object' && state !== null)
      this.#sizes.set(state, { bytes, atMs: nowMs })
    return bytes
  }

  noteSize(path: string, bytes: number): void {
    if (bytes >= smallStateBytes) return void this.#smallPaths.delete(path)
    if (this.#smallPaths.size >= smallPathsKept) this.#smallPaths.clear()
    this.#smallPaths.add(path)
  }

  turnFor(read: LoadWindow): Promise<() => void> {
    return new Promise((start) => {
      this.#waiting.set(read, [...(this.#waiting.get(read) ?? []), start])
      this.#startNext()
    })
  }

  #startNext(): void {
    const nowMs = this.#clock.now()
    for (const turn of this.#running) if (nowMs - turn.sinceMs >= turnMs) this.#running.delete(turn)
    for (const [read, starts] of this.#waiting) {
      if (this.#running.size >= concurrentLoads) break
      if (read.running >= read.size) continue
      const turn = { sinceMs: nowMs }
      read.running++
      this.#running.add(turn)
      starts.shift()?.(() => {
        read.running--
        this.#running.delete(turn)
        this.#startNext()
      })
      this.#waiting.delete(read)
      if (starts.length > 0) this.#waiting.set(read, starts)
    }
    if (this.#waiting.size === 0) {
      this.#alarm?.cancel()
      this.#alarm = undefined
    } else
      this.#alarm ??= this.#clock.alarm(nowMs + turnMs, () => {
        this.#alarm = undefined
        this.#startNext()
      })
  }
}
