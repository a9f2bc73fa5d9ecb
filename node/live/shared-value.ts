// Keeps the watchers of one value current. They share its reads, and those who see the same also share the patches.
import { pause } from '../../runtime/scheduling/pause.ts'
import { diff } from './json-diff.ts'
import { Fault } from '../../runtime/fault.ts'
import { isRef } from '../../runtime/messaging/ref.ts'
import { toExactJson, unencodable } from '../../transports/codec/exact-json.ts'
import type { Clock } from '../../runtime/contracts/clock.ts'
import type { Viewer } from '../../runtime/actor.ts'

/** Characters of JSON in a snapshot or a change of a watched value. */
export const watchedCharactersMax = 4_194_304
/** An outage of this length is reported to the watchers. */
const staleMs = 1_000
const retryMs = 200
const slowestRetryMs = 2_000
/** The longest that sending a change keeps the thread busy. */
const turnMs = 20
/** No retry helps against these. After any other fault the watchers wait, and are told why. */
const permanent = /^(query-|index-unknown$|journal-missing$|call-forbidden$)/

export interface Reading {
  /** If it is the previous reading's, so is the value. */
  readonly version?: number
  valueFor(viewer: Viewer): unknown
}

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
  /** Takes a frame's members as JSON, or returns false if the client is too far behind. It then has to be added again. */
  send(members: string): boolean
  stalled(fault: Fault): void
  fail(fault: Fault): void
}

/** The exact JSON of a value. Watchers that have the same value hold the same object. */
interface Shown {
  readonly json: unknown
}

export class SharedValue {
  readonly #source: Source
  readonly #clock: Clock
  /** What each watcher has received. */
  readonly #current = new Map<Watcher, Shown>()
  /** They get a snapshot from a read that starts later, so it is no older than anything they have seen elsewhere. */
  readonly #joining = new Set<Watcher>()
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
      try {
        await this.#publish(await this.#source.read(), joining)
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
        if (this.#source.isFinal?.(fault) ?? (permanent.test(fault.code) && !mayPass))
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
    const byViewer = new Map<string, Shown>()
    const frames = new Map<Shown, Map<Shown | undefined, string | undefined>>()
    let turnEndMs = this.#clock.now() + turnMs
    for (const watcher of isChanged ? [...this.#current.keys(), ...joining] : joining) {
      const before = this.#current.get(watcher)
      if (before === undefined && !this.#joining.delete(watcher)) continue
      try {
        const shown = this.#common ?? this.#show(reading, watcher.viewer, byViewer)
        const byBefore = frames.get(shown) ?? new Map<Shown | undefined, string | undefined>()
        if (!byBefore.has(before)) frames.set(shown, byBefore.set(before, frameOf(before, shown, version)))
        const frame = byBefore.get(before)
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

  /** A view that does not look at its viewer is the same for all. */
  #show(reading: Reading, viewer: Viewer, byViewer: Map<string, Shown>): Shown {
    const key = JSON.stringify(viewer)
    const known = byViewer.get(key)
    if (known !== undefined) return known
    const used = new Set<PropertyKey>()
    const value = reading.valueFor(
      new Proxy(viewer, {
        get(target, name): unknown {
          used.add(name)
          return Reflect.get(target, name)
        },
        getOwnPropertyDescriptor(target, name) {
          used.add(name)
          return Reflect.getOwnPropertyDescriptor(target, name)
        },
      }),
    )
    let shown: Shown
    try {
      shown = { json: toExactJson(value, isRef) }
    } catch (error) {
      throw unencodable('send a view', error)
    }
    if (used.size === 0) this.#common = shown
    byViewer.set(key, shown)
    return shown
  }

  #fail(watcher: Watcher, fault: Fault): void {
    this.remove(watcher)
    watcher.fail(fault)
  }
}

/** Undefined if nothing has changed. @throws {Fault} `view-too-large` */
function frameOf(
  before: Shown | undefined,
  { json }: Shown,
  version: number | undefined,
): string | undefined {
  const patch = before === undefined ? ['set', json] : diff(before.json, json)
  if (patch === undefined) return undefined
  const text = JSON.stringify({ type: 'patch', version, patch })
  if (text.length <= watchedCharactersMax) return text.slice(1, -1)
  throw new Fault(
    'view-too-large',
    `Cannot send a watched value: it has ${text.length} characters of JSON, ${watchedCharactersMax} are allowed`,
    { hint: 'Return less from the view, or spread the data over several entities.' },
  )
}
