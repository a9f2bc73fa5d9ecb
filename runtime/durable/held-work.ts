// Decides which timers, reliable messages and runs wait while a node holds its stored work.
//
// Everything that could start by itself waits: what was stored, and what the node's start and the start hooks of
// existing actors create. So any other handler runs because of an operator's message, and the work that it creates runs
// too. If an actor forgets that, as after a move, its work waits. Nothing is stored for any of this.
import { starting } from '../cell/cell-flags.ts'

/** The part of a `Cell` that the rules read. */
interface Cell {
  readonly path: string
  readonly flags: number
  readonly host: { readonly hooks: number }
  readonly definition: { readonly spec: { readonly checksEvents?: boolean } }
  readonly extrasIfAny: { readonly durable: { readonly seq: number } | undefined } | undefined
}

const phases = ['starting', 'holding', 'lifted'] as const

/** `lifted`: the node has joined a service that runs its work. */
export type HoldPhase = (typeof phases)[number]

/** What an operator's messages have started in one actor. */
interface Released {
  /** The due time by the timer's key, so that an undone replacement does not release the stored timer. */
  readonly timers: Map<string, number>
  readonly receivers: Set<string>
  isRunNamed: boolean
}

interface Timer {
  readonly key: string
  readonly dueMs: number
}

export class HeldWork {
  /** The phase, which the threads of a node share. */
  readonly words: Int32Array
  readonly #released = new WeakMap<Cell, Released>()
  /** The actors that have started with the node. Their hooks run again when they restart. */
  readonly #earlyPaths = new Set<string>()

  constructor(words: Int32Array = new Int32Array(new SharedArrayBuffer(4))) {
    this.words = words
  }

  get phase(): HoldPhase {
    return phases[Atomics.load(this.words, 0)] ?? 'lifted'
  }

  set phase(phase: HoldPhase) {
    Atomics.store(this.words, 0, phases.indexOf(phase))
  }

  /** Whether the work that the actor's code creates now must wait. */
  holdsNew(cell: Cell): boolean {
    const { phase } = this
    if (phase === 'lifted') return false
    const isInHook = (cell.flags & starting) !== 0 || cell.host.hooks > 0
    if (phase === 'starting' && isInHook) this.#earlyPaths.add(cell.path)
    if (phase === 'starting' || this.holdsRun(cell)) return true
    return isInHook && ((cell.extrasIfAny?.durable?.seq ?? 0) > 0 || this.#earlyPaths.has(cell.path))
  }

  holdsTimer(cell: Cell, { key, dueMs }: Timer): boolean {
    return this.phase !== 'lifted' && this.#released.get(cell)?.timers.get(key) !== dueMs
  }

  holdsMessages(cell: Cell, receiver: string): boolean {
    return this.phase !== 'lifted' && this.#released.get(cell)?.receivers.has(receiver) !== true
  }

  /** Any message could make a run begin its steps, so it waits until a message names it, such as `retry`. */
  holdsRun(cell: Cell): boolean {
    const isRun = cell.definition.spec.checksEvents === true
    return isRun && this.phase !== 'lifted' && this.#released.get(cell)?.isRunNamed !== true
  }

  releaseTimer(cell: Cell, { key, dueMs }: Timer): void {
    this.#releasedOf(cell).timers.set(key, dueMs)
  }

  releaseMessages(cell: Cell, receiver: string): void {
    this.#releasedOf(cell).receivers.add(receiver)
  }

  releaseRun(cell: Cell): void {
    if (this.phase !== 'starting') this.#releasedOf(cell).isRunNamed = true
  }

  #releasedOf(cell: Cell): Released {
    const released = this.#released.get(cell) ?? {
      timers: new Map(),
      receivers: new Set(),
      isRunNamed: false,
    }
    this.#released.set(cell, released)
    return released
  }
}
