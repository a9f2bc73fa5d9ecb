// C-WATCH in a cluster: every down notification reports a real termination with the correct cause.
import { broken, kept } from './verdict.ts'
import type { Down, Id, Watched } from '../history/history.ts'
import type { ExitCause } from '../../../runtime/protocol/exit.ts'
import type { HomeCause } from '../../../runtime/cluster/state/change.ts'
import type { Verdict } from './verdict.ts'

/** A committed home change, logged by the first node that applied it. */
export interface HomeLine {
  readonly type: 'home'
  readonly top: string
  readonly cause: HomeCause
  /** The owning node, if any. */
  readonly at?: string
  /** The council log index. */
  readonly view?: number
}

/** The council log index on the watcher's node. The watch targets the name's owner at that index. */
export interface WatcherView {
  readonly view?: number
}

export interface StartedLine {
  readonly type: 'begun'
  readonly path: string
}

/** A named actor terminated on a node. */
export interface ExitLine {
  readonly type: 'exit'
  readonly path: string
  readonly cause: ExitCause
  /** The node name. The exit does not count if another node owns the name by then. */
  readonly at: string
}

/** A fault was injected or healed. */
interface FaultEvent {
  readonly type: 'fault'
  readonly number: number
  readonly phase: 'begin' | 'end'
  readonly fault?: string
  readonly on?: readonly string[]
}

export type EndEvent = { readonly atMs: number } & (
  | (Watched & WatcherView)
  | Down
  | HomeLine
  | StartedLine
  | ExitLine
  | FaultEvent
)

/** How long the effects of a fault may last, in milliseconds. */
export const troubleFeltMs = 15_000
/** Time for a watch to reach its target when there are no faults. */
export const watchReachMs = 1_000

interface Watch {
  readonly watcher: string
  readonly target: string
  readonly sinceMs: number
  /** No fault has been active since the watch began. */
  isCalm: boolean
  /** The exit that must be reported, if the watch had reached the target by then. */
  due: { readonly cause: ExitCause; readonly atMs: number } | undefined
  /** The target's exit causes since the watch began. */
  readonly causes: Set<ExitCause>
  /** Whether the name has been unowned since the watch began. */
  wasVacant: boolean
}

/** Guarantee S2 in a cluster. `checkDownDelivery` checks that each watcher is notified exactly once. */
export function checkDownCauses(history: readonly EndEvent[]): Verdict {
  const model = new WatchModel()
  for (const event of history) {
    const problem = model.take(event)
    if (problem !== undefined) return broken(problem)
  }
  const [early] = model.early.values()
  return early === undefined ? kept(model.heardCount, 'downs') : broken(early)
}

class WatchModel {
  readonly #watches = new Map<Id, Watch>()
  /** The owning node of each name; empty while it has no host. */
  readonly #homes = new Map<string, string>()
  /** Claimed names whose actor has not started, and may never start. */
  readonly #notStarted = new Set<string>()
  /** Names whose actor has terminated but that are not yet released. */
  readonly #over = new Set<string>()
  /** The council log index of each name's current claim. */
  readonly #since = new Map<string, number>()
  /** Exit causes of previous owners; a node may have cached any of them. */
  readonly #past = new Map<string, Set<ExitCause>>()
  /** Downs reported before the name was released. The release must precede the next owner. */
  readonly early = new Map<string, string>()
  /** The last down per watcher and target. */
  readonly #lastDowns = new Map<string, { readonly cause: ExitCause; readonly atMs: number }>()
  /** Exit times of stale instances on former owners, by node and path. */
  readonly #staleExits = new Map<string, number>()
  heardCount = 0
  readonly #activeFaults = new Set<number>()
  /** When the effects of the last fault end. */
  #calmMs = -Infinity

  take(event: EndEvent): string | undefined {
    switch (event.type) {
      case 'watched': {
        const { watch, watcher, target, atMs: sinceMs, view = Infinity } = event
        const isVacant = !this.#homes.has(target) || this.#over.has(target) || this.#notStarted.has(target)
        const wasVacant = isVacant || view < (this.#since.get(target) ?? 0)
        const isCalm = this.#activeFaults.size === 0 && sinceMs > this.#calmMs
        const of = { watcher, target, sinceMs }
        this.#watches.set(watch, { ...of, isCalm, due: undefined, causes: new Set(), wasVacant })
        return undefined
      }
      case 'begun':
        this.#notStarted.delete(event.path)
        return undefined
      case 'exit':
        if (this.#homes.get(event.path) === event.at) return this.#exit(event)
        this.#staleExits.set(`${event.at} ${event.path}`, event.atMs)
        return undefined
      case 'fault':
        return this.#onFault(event)
      case 'home':
        return this.#rehome(event)
      case 'down':
        return this.#onDown(event)
    }
  }

  #rehome({ top, cause, at = '', view = 0 }: HomeLine): string | undefined {
    this.#over.delete(top)
    if (cause !== 'released' && cause !== 'stopped') {
      this.#homes.set(top, at)
      if (cause !== 'claimed') return this.early.get(top)
      this.#notStarted.add(top)
      this.#since.set(top, view)
      return undefined
    }
    this.#homes.delete(top)
    this.early.delete(top)
    if (cause === 'stopped') this.#end(top, 'node-lost')
    for (const watch of this.#watches.values()) if (watch.target === top) watch.wasVacant = true
    return undefined
  }

  #onFault({ number, phase, atMs, fault, on = [] }: FaultEvent & { readonly atMs: number }): undefined {
    if (phase === 'begin') this.#activeFaults.add(number)
    else this.#activeFaults.delete(number)
    this.#calmMs = atMs + troubleFeltMs
    const stopping = phase === 'begin' && fault?.startsWith('stop') === true ? on : []
    for (const watch of this.#watches.values()) {
      watch.isCalm = false
      // A node that shuts down without a lease drops its actors, and reports them as lost to its own watchers.
      if (stopping.includes(nodeOf(watch.watcher))) watch.causes.add('node-lost')
      // The fault may have destroyed the notification in transit.
      if (watch.due !== undefined && atMs - watch.due.atMs <= watchReachMs) watch.due = undefined
    }
  }

  #exit({ path, cause, atMs }: ExitLine & { readonly atMs: number }): string | undefined {
    this.#over.add(path)
    this.#end(path, cause)
    for (const [id, watch] of this.#watches) {
      if (watch.target !== path) continue
      watch.wasVacant = true
      const { due, isCalm, sinceMs } = watch
      if (isCalm && due !== undefined && atMs - due.atMs > watchReachMs)
        return `watch ${id} has not heard that "${path}" ended by ${due.cause}, and the next of that name has ended`
      if (isCalm && atMs - sinceMs > watchReachMs) watch.due ??= { cause, atMs }
    }
    return undefined
  }

  #end(path: string, cause: ExitCause): void {
    const past = this.#past.get(path) ?? new Set()
    this.#past.set(path, past.add(cause))
    for (const { target, causes } of this.#watches.values()) if (target === path) causes.add(cause)
  }

  #onDown({ watch: id, cause, atMs }: Down & { readonly atMs: number }): string | undefined {
    const watch = this.#watches.get(id)
    if (watch === undefined) return `watch ${id} brought a down, but was never begun`
    this.#watches.delete(id)
    this.heardCount++
    const { watcher, target, causes, wasVacant, due } = watch
    if (due !== undefined && due.cause !== cause)
      return `watch ${id} heard that "${target}" ended by ${cause}, and it was ${due.cause}`
    const names = `${watcher} ${target}`
    if (causes.has(cause)) {
      this.#lastDowns.set(names, { cause, atMs })
      return undefined
    }
    // A late notification also reaches watches added on that node in the meantime.
    const news = this.#lastDowns.get(names)
    if (news?.cause === cause && news.atMs === atMs) return undefined
    if (wasVacant && (cause === 'never-existed' || this.#past.get(target)?.has(cause) === true))
      return undefined
    // A watch on a former owner targets its stale instance.
    if ((this.#staleExits.get(`${nodeOf(watcher)} ${target}`) ?? -Infinity) >= watch.sinceMs) return undefined
    const what = `watch ${id} heard that "${target}" ended by ${cause}`
    if (cause !== 'node-lost') return `${what}, and it did not`
    // The actor was lost with its thread, so no runtime logged an exit.
    if (!wasVacant) this.early.set(target, `${what}, but it lives on`)
    return undefined
  }
}

/** Extracts the node name from a process label. */
function nodeOf(process: string): string {
  return process.slice(0, process.lastIndexOf('.'))
}
