// Keeps the watchers of one value current. They share its reads, and those who see the same also share the patches.
import { hasTrait } from '../../../runtime/faults/declaration.ts'
import { pause } from '../../../runtime/time/pause.ts'
import { ViewRound } from './view-round.ts'
import { Fault } from '../../../runtime/faults/fault.ts'
import type { Compactness, Reading, Shown } from './view-round.ts'
import type { Clock } from '../../../runtime/contracts/clock.ts'
import type { Viewer } from '../../../runtime/definitions/actor.ts'

/** An outage of this length is reported to the watchers. */
const staleMs = 1_000
const retryMs = 200
const slowestRetryMs = 2_000
/** The longest that sending a change keeps the thread busy. */
const turnMs = 20

export interface Source {
  /** Calls never overlap. */
  read(): Promise<Reading>
  /** The least time between reads. */
  readonly intervalMs?: number
  /** Whether a fault ends the watches, and removes their value. */
  isFinal?(fault: Fault): boolean
}

export interface Watcher {
  readonly viewer: Viewer
  /** Only views of transient state use it. */
  readonly isCompact?: Compactness
  /** Takes a frame's members as JSON, or returns false if the client is too far behind. It then has to be added again. */
  send(members: string): boolean
  stalled(fault: Fault): void
  fail(fault: Fault): void
}

export interface Reached {
  readonly version: number | undefined
}

export class SharedValue {
  readonly #source: Source
  readonly #clock: Clock
  /** What each watcher has received. */
  readonly #current = new Map<Watcher, Shown>()
  /** They get a snapshot from a read that starts later, so it is no older than anything they have seen elsewhere. */
  readonly #joining = new Set<Watcher>()
  /** Answered after a read that starts later. */
  readonly #marks = new Map<Watcher, (reached: Reached | undefined) => void>()
  #version: number | undefined
  /** The value, if it does not depend on the viewer. */
  #common: Shown | undefined
  #hasBeenRead = false
  #isDirty = false
  #isRunning = false

  constructor(source: Source, clock: Clock) {
    this.#clock = clock
    this.#source = source
  }

  add(watcher: Watcher): void {
    this.remove(watcher)
    this.#joining.add(watcher)
    this.invalidate()
  }

  remove(watcher: Watcher): void {
    this.#current.delete(watcher)
    this.#joining.delete(watcher)
    this.#marks.get(watcher)?.(undefined)
    this.#marks.delete(watcher)
  }

  /** See `Watch.catchUp`. One watcher's calls must not overlap. */
  catchUp(watcher: Watcher): Promise<Reached | undefined> {
    return new Promise((resolve) => {
      if (!this.#current.has(watcher) && !this.#joining.has(watcher)) return resolve(undefined)
      this.#marks.set(watcher, resolve)
      this.invalidate()
    })
  }

  invalidate(): void {
    this.#isDirty = true
    if (!this.#isRunning) void this.#run()
  }

  async #run(): Promise<void> {
    this.#isRunning = true
    let outageSinceMs: number | undefined
    const warned = new WeakSet<Watcher>()
    while (this.#isDirty && this.#current.size + this.#joining.size > 0) {
      this.#isDirty = false
      const [joining, startMs] = [[...this.#joining], this.#clock.now()]
      const marks = [...this.#marks]
      try {
        await this.#publish(await this.#source.read(), joining)
        for (const [watcher, answer] of marks) {
          if (this.#marks.get(watcher) === answer) this.#marks.delete(watcher)
          answer({ version: this.#version })
        }
        this.#hasBeenRead = true
        if (outageSinceMs !== undefined) for (const watcher of joining) warned.delete(watcher)
        outageSinceMs = undefined
        const { intervalMs } = this.#source
        // An expensive source is busy half of the time at most.
        if (intervalMs !== undefined)
          await pause(this.#clock, Math.max(intervalMs, this.#clock.now() - startMs))
      } catch (error) {
        outageSinceMs ??= startMs
        const fault = Fault.wrap(error, 'view-failed', 'Cannot read a watched value')
        const watchers = [...this.#current.keys(), ...this.#joining]
        // A query that was valid is refused because of the data, which may change again.
        const mayPass = this.#hasBeenRead && fault.code === 'query-invalid'
        if (this.#source.isFinal?.(fault) ?? (hasTrait(fault, 'unwatchable') && !mayPass))
          for (const watcher of watchers) this.#fail(watcher, fault)
        else if (this.#clock.now() - outageSinceMs >= staleMs)
          for (const watcher of watchers.filter((one) => !warned.has(one))) {
            warned.add(watcher)
            this.add(watcher)
            watcher.stalled(fault)
          }
        this.#isDirty = true
        await pause(this.#clock, Math.min(slowestRetryMs, retryMs + (this.#clock.now() - outageSinceMs) / 10))
      }
    }
    this.#isRunning = false
  }

  async #publish(reading: Reading, joining: readonly Watcher[]): Promise<void> {
    const { version } = reading
    const isChanged = version === undefined || version !== this.#version
    if (isChanged) this.#common = undefined
    this.#version = version
    const round = new ViewRound(reading, { common: this.#common })
    let turnEndMs = this.#clock.now() + turnMs
    for (const watcher of isChanged ? [...this.#current.keys(), ...joining] : joining) {
      const before = this.#current.get(watcher)
      if (before === undefined && !this.#joining.delete(watcher)) continue
      try {
        const shown = round.show(watcher.viewer)
        this.#common = round.common
        const frame = round.frame(before, shown, false)
        if (frame === undefined || watcher.send(frame)) this.#current.set(watcher, shown)
        else this.remove(watcher)
      } catch (error) {
        this.#fail(watcher, Fault.wrap(error, 'view-failed', 'Cannot compute a view'))
      }
      if (this.#clock.now() < turnEndMs) continue
      await new Promise<void>((resolve) => this.#clock.later(resolve))
      turnEndMs = this.#clock.now() + turnMs
    }
  }

  #fail(watcher: Watcher, fault: Fault): void {
    this.remove(watcher)
    watcher.fail(fault)
  }
}
