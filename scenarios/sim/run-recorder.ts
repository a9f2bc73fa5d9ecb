// Builds a simulation's run log from client, actor and node events.
import { Cell } from '../../runtime/cell/cell.ts'
import { Fault } from '../../runtime/faults/fault.ts'
import { JournalRecorder } from '../testing/history/journal-recorder.ts'
import { LifecycleRecorder } from '../testing/history/lifecycle-recorder.ts'
import { nodeEventKinds } from '../../runtime/cell/diagnostics/event-log.ts'
import type { Cluster } from '../../node/cluster/cluster.ts'
import type { Exit } from '../../runtime/protocol/exit.ts'
import type { Home } from '../../runtime/cluster/state/home.ts'
import type { HomeCause } from '../../runtime/cluster/state/change.ts'
import type { Journal } from '../../runtime/contracts/journal.ts'
import type { LifecycleEvent } from '../../runtime/cell/diagnostics/event-log.ts'
import type { RunLine, RunLog } from '../testing/history/run-log.ts'
import type { Runtime } from '../../runtime/runtime.ts'

/** A log line without its time and node. */
export type RunEvent = RunLine extends infer Line
  ? Line extends unknown
    ? Omit<Line, 'atMs' | 'node'>
    : never
  : never

/** Details passed to `self.log.debug(seen, …)` are copied into the run log. */
export const seen = 'seen'

const recordedKinds: ReadonlySet<string> = new Set([
  ...nodeEventKinds.filter((kind) => kind !== 'node-recovered'),
  'thread-lost',
])

interface LogContext {
  /** The runtime index. */
  readonly place: number
  epochOf(path: string): number
}

export class RunRecorder {
  readonly #lines: RunLine[] = []
  readonly #journals = new Map<string, JournalRecorder>()
  readonly #lostJournals = new Map<string, number>()
  readonly #nowMs: () => number
  /** Activation ids by cell; a move creates a new one. */
  readonly #activations = new WeakMap<object, number>()
  #lastActivation = 0
  /** The last logged home of each name. */
  readonly #homes = new Map<string, Home>()
  /** Council log index and reporting node of the last logged home change. */
  #lastHome: readonly [index: number, by: string] = [0, '']
  /** Every runtime ever started, in start order. */
  readonly runtimes: (readonly [node: string, runtime: Runtime])[] = []
  /** Roots blamed for thread kills and no longer restarted, with their nodes. */
  readonly givenUp: Map<string, string> = new Map()

  constructor(nowMs: () => number) {
    this.#nowMs = nowMs
  }

  get log(): RunLog {
    return this.#lines
  }

  add(node: string, event: RunEvent): void {
    this.#lines.push({ atMs: this.#nowMs(), node, ...event })
  }

  /** Records a runtime's events. @param epochOf the node's epoch for the root of a path */
  follow(node: string, runtime: Runtime, epochOf: (path: string) => number): void {
    const place = this.runtimes.push([node, runtime]) - 1
    runtime.host.events.follow((event) => {
      if (event.kind === 'log') this.#logged(node, event, { place, epochOf })
      else if (event.kind === 'failed' && Fault.is(event.detail) && event.detail.code === 'thread-killer') {
        const { path } = event.subject
        this.givenUp.set(path, node)
        this.add(node, { type: 'exit', path, cause: 'failed', at: nodeNameOf(node) })
      } else if (event.kind === 'stopped' || event.kind === 'killed') this.#ended(node, event)
      else if (recordedKinds.has(event.kind))
        this.add(node, { type: 'note', kind: event.kind, why: event.subject.path })
    })
  }

  /** Records a runtime's actor lifecycle events. */
  followLives(node: string, runtime: Runtime): LifecycleRecorder {
    const place = this.runtimes.findIndex(([, one]) => one === runtime)
    return new LifecycleRecorder(runtime, (event) => this.add(node, { type: 'life', place, event }))
  }

  /** @returns a wrapper that records the journal's requests and responses */
  inFrontOf(node: string, journal: Journal): Journal {
    const before = this.#journals.get(node)?.history ?? []
    const name = `${node}${'*'.repeat(this.#lostJournals.get(node) ?? 0)}`
    const recorder = new JournalRecorder(journal, before, (event) =>
      this.add(node, { type: 'journal', journal: name, event }),
    )
    this.#journals.set(node, recorder)
    return recorder
  }

  /** Starts a new journal history after data loss. */
  forgetJournal(node: string): void {
    // A damaged or older journal may still have the node's log of erasures, which no single history explains then.
    this.add(node, { type: 'journal', journal: node, event: { type: 'followed', id: '$erasures' } })
    this.#journals.delete(node)
    this.#lostJournals.set(node, (this.#lostJournals.get(node) ?? 0) + 1)
  }

  /** Records a node's membership views. */
  followViews(node: string, { councilClient: { directory }, facts }: Cluster): void {
    const write = (): void => {
      const members = [...facts.members()].map(({ number, name, status }) => [number, name, status] as const)
      this.add(node, { type: 'view', view: directory.index, members })
    }
    directory.watch((change) => {
      if (change.type.startsWith('member-')) write()
    }, write)
    write()
  }

  /** Records home changes. Only the first node to apply a change logs it. */
  followHomes(node: string, cluster: Cluster): void {
    const { directory } = cluster.councilClient
    this.#catchUp(node, cluster)
    directory.watch(
      (change) => {
        if (change.type !== 'home-changed') return
        const { index } = directory
        const [last, by] = this.#lastHome
        if (index < last || (index === last && by !== node)) return
        this.#lastHome = [index, node]
        const { cause, to, home } = change
        this.#rehomed(node, { ...home, member: to }, cause, index)
      },
      () => this.#catchUp(node, cluster),
    )
  }

  /** Logs changes committed while all observed nodes were down. */
  #catchUp(node: string, { councilClient: { directory }, facts }: Cluster): void {
    const { index } = directory
    if (index <= this.#lastHome[0]) return
    this.#lastHome = [index, node]
    for (const [top, known] of this.#homes) {
      const home = facts.home(top)
      if (home === undefined) this.#rehomed(node, { ...known, member: 0 }, 'stopped', index)
    }
    for (const home of facts.homes()) {
      const known = this.#homes.get(home.top)
      if (known?.epoch !== home.epoch)
        this.#rehomed(node, home, known === undefined ? 'claimed' : 'lost', index)
    }
  }

  #rehomed(node: string, home: Home, cause: HomeCause, view: number): void {
    const { top, member } = home
    if (cause === 'released' || cause === 'stopped') this.#homes.delete(top)
    else this.#homes.set(top, home)
    this.add(node, { type: 'home', top, cause, view, ...(member === 0 ? {} : { at: home.node }) })
  }

  #ended(node: string, { subject, detail }: LifecycleEvent): void {
    // Log only roots, which are the guardian's children.
    if (!(subject instanceof Cell) || subject.parent === undefined || subject.parent.parent !== undefined)
      return
    const { cause } = detail as Exit
    this.add(node, { type: 'exit', path: subject.path, cause, at: nodeNameOf(node) })
  }

  #logged(node: string, { subject, detail }: LifecycleEvent, { place, epochOf }: LogContext): void {
    const { message, details } = detail as { readonly message: string; readonly details?: unknown }
    if (message !== seen) return
    const { path } = subject
    const stay = this.#activations.get(subject) ?? ++this.#lastActivation
    this.#activations.set(subject, stay)
    // Workload actors log only valid run events.
    this.add(node, {
      by: path,
      epoch: epochOf(path),
      place,
      stay,
      ...(details as object),
    } as unknown as RunEvent)
  }
}

/** `n2` of `n2.3`. */
function nodeNameOf(label: string): string {
  return label.slice(0, label.lastIndexOf('.'))
}
