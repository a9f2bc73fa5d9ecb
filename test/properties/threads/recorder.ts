// Records the history of all simulated threads and locates actors.
import { absent, detached, ended, settling } from '../../../runtime/cell/cell-flags.ts'
import type { TestNode } from 'troupe/testing'
import type { Exit } from 'troupe'
import type { Cell } from '../../../runtime/cell/cell.ts'
import type { LifecycleEvent } from '../../../runtime/cell/diagnostics/event-log.ts'
import type { Runtime } from '../../../runtime/runtime.ts'
import type { HistoryEvent } from '../../../scenarios/testing/history/history.ts'

/** A message that was sent, with where its sender and its receiver were then. */
export interface Sending {
  readonly id: number
  readonly from: string
  readonly to: string
  readonly how: 'tell' | 'ask' | 'offer'
  /** The thread that it was sent in. */
  readonly thread: number
  readonly index: number
}

/** A timer that an actor has started. */
export interface Timing {
  readonly key: string
  readonly path: string
  readonly life: number
  readonly dueMs: number
  firedMs: number | undefined
}

export class Recorder {
  readonly history: HistoryEvent[] = []
  readonly sendings: Map<number, Sending> = new Map()
  readonly handled: Set<number> = new Set()
  /** Offers with an unknown outcome. */
  readonly unknown: Set<number> = new Set()
  readonly timings: Map<string, Timing> = new Map()
  /** Violations detected during the run. */
  readonly breaches: string[] = []
  /** Asks and offers that have not ended, with the thread in which they wait. */
  readonly waiting: Map<number, number> = new Map()
  /** Event counts, for coverage checks. */
  readonly counts: Map<string, number> = new Map()
  #node: TestNode | undefined = undefined
  #last = 0

  /** Starts observing a node. */
  open(node: TestNode): void {
    this.#node = node
    this.follow(node.runtime)
  }

  follow(runtime: Runtime): void {
    runtime.host.events.follow((event) => this.#takeEvent(event))
  }

  nextId(): number {
    return ++this.#last
  }

  count(what: string): void {
    this.counts.set(what, (this.counts.get(what) ?? 0) + 1)
  }

  get nowMs(): number {
    return this.#node?.clock.now() ?? 0
  }

  /** The runtimes of the threads that are not lost, the main one first. */
  runtimes(): (readonly [thread: number, runtime: Runtime])[] {
    const node = this.#node
    if (node === undefined) return []
    const alive = node.threads.alive.flatMap((id) => {
      const runtime = node.residents.get(id)?.endpoint.runtime
      return runtime === undefined ? [] : [[id, runtime] as const]
    })
    return [[0, node.runtime], ...alive]
  }

  /** The actors at a path on all threads; at most one per move. */
  living(path: string): (readonly [thread: number, cell: Cell])[] {
    return this.runtimes().flatMap(([thread, runtime]) => {
      const cell = runtime.cellAt(path)
      return cell === undefined || (cell.flags & (absent & ~settling)) !== 0 ? [] : [[thread, cell] as const]
    })
  }

  /** An actor's thread; -1 if that thread is lost and the actor's code should be ignored. */
  threadOf(cell: Cell | undefined): number {
    const found = this.runtimes().find(([, runtime]) => runtime.host === cell?.host)
    return found === undefined ? -1 : found[0]
  }

  isAlive(thread: number): boolean {
    return this.runtimes().some(([alive]) => alive === thread)
  }

  /** Checks that no actor runs on two threads. */
  checkSingle(paths: readonly string[]): void {
    for (const path of paths) {
      const homes = this.living(path)
      if (homes.length > 1)
        this.breaches.push(`"${path}" lives in the threads ${homes.map(([id]) => id).join(' and ')}`)
    }
  }

  sent(sending: Omit<Sending, 'index'>, offers: boolean): void {
    const { id, from, to } = sending
    this.sendings.set(id, { ...sending, index: this.history.length })
    // Later tells may overtake a waiting offer, but other offers may not.
    this.history.push({ type: 'sent', id, from: offers ? `${from} offering` : from, to, seq: id })
  }

  #takeEvent({ kind, subject: { path }, detail }: LifecycleEvent): void {
    this.count(kind)
    if (kind === 'spawned') this.history.push({ type: 'spawned', path })
    if (kind === 'stopped' || kind === 'killed')
      this.history.push({ type: 'ended', path, cause: (detail as Exit).cause })
  }
}

/** Whether a cell's actor can run. */
export function canAct(cell: Cell): boolean {
  return (cell.flags & (detached | ended)) === 0
}

const current: { stage: Recorder } = { stage: new Recorder() }

/** The current run's recorder, shared with the actor definitions. */
export function recorder(): Recorder {
  return current.stage
}

/** A new run. */
export function newRecorder(): Recorder {
  current.stage = new Recorder()
  return current.stage
}
