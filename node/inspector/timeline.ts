// Merges the threads' failure events with the council's membership and placement changes.
import { nodeRecentEvents } from '../commands/admin/statistics/recent-events.ts'
import { queryNodes } from '../commands/admin/statistics/node-query.ts'
import { shared } from './feed.ts'
import type { ClusterChange } from '../../runtime/cluster/state/change.ts'
import type { Node } from '../node.ts'
import type { RecentEvent } from '../commands/admin/statistics/statistics.ts'

/** Entries of one kind in the inspector's timeline. */
const timelineEntriesMax = 100

export interface TimelineEntry extends Omit<RecentEvent, 'kind'> {
  readonly kind: RecentEvent['kind'] | 'node-left' | 'failover' | 'recovered' | 'moved' | 'deployment'
}

/** An event that may explain a change in a chart. */
export interface Marker {
  readonly atMs: number
  readonly label: string
  readonly tone: 'bad' | 'info' | 'neutral'
}

const markerOf: Partial<Record<TimelineEntry['kind'], (entry: TimelineEntry) => Omit<Marker, 'atMs'>>> = {
  'node-lost': ({ node }) => ({ label: `failover: ${node} lost`, tone: 'bad' }),
  deployment: ({ node, text }) => ({ label: `deployment on ${node}: ${text}`, tone: 'info' }),
  'node-joined': ({ node }) => ({ label: `${node} started`, tone: 'neutral' }),
  'node-left': ({ node }) => ({ label: `${node} stopped`, tone: 'neutral' }),
}

/** The council's changes report these once for the cluster, and with the reason. */
const duplicates: ReadonlySet<string> = new Set(['node-joined', 'node-lost', 'moved-away'])

function isDuplicate({ kind, text }: RecentEvent): boolean {
  // The council knows the moves between nodes, but not those between threads.
  return duplicates.has(kind) || (kind === 'moved-here' && !text.startsWith('from thread'))
}

export class Timeline {
  readonly #node: Node
  readonly #entries = new Map<string, TimelineEntry>()
  readonly #unwatch: (() => void) | undefined
  /** Roots whose node was lost, until they run again. */
  readonly #failingOver = new Set<string>()
  #lastId = 0

  constructor(node: Node) {
    this.#node = node
    this.#unwatch = node.cluster?.councilClient.directory.watch(
      (change) => this.#onChange(change),
      () => {},
    )
  }

  /** The entries by id. */
  readonly read: () => Promise<Record<string, TimelineEntry>> = shared(async () => {
    const answers = await queryNodes(this.#node, nodeRecentEvents, null)
    for (const event of answers.flatMap(({ data }) => data ?? []))
      if (!isDuplicate(event) && !this.#entries.has(event.id)) this.#entries.set(event.id, event)
    this.#addEndedMembers()
    this.#trim()
    return Object.fromEntries(this.#entries)
  })

  /** Oldest first. Asks no other node. */
  markers(sinceMs: number): Marker[] {
    this.#addEndedMembers()
    const markers: Marker[] = []
    for (const entry of this.#entries.values()) {
      const [marker, atMs] = [markerOf[entry.kind]?.(entry), Date.parse(entry.at)]
      if (marker !== undefined && atMs >= sinceMs) markers.push({ ...marker, atMs })
    }
    return markers.toSorted((a, b) => a.atMs - b.atMs)
  }

  add(kind: TimelineEntry['kind'], node: string, path: string, text: string): void {
    const id = `council:${++this.#lastId}`
    this.#entries.set(id, { id, at: new Date().toISOString(), kind, node, path, text })
    if (this.#lastId % 1_000 === 0) this.#trim()
  }

  close(): void {
    this.#unwatch?.()
  }

  #addEndedMembers(): void {
    for (const { number, name, end, decision } of this.#node.cluster?.facts.ended() ?? []) {
      const [id, at] = [`member:${number}`, new Date(decision.atMs).toISOString()]
      this.#entries.set(id, {
        id,
        at,
        kind: end === 'left' ? 'node-left' : 'node-lost',
        node: name,
        path: '',
        text: decision.why,
      })
    }
  }

  #onChange(change: ClusterChange): void {
    if (change.type === 'member-joined')
      this.add('node-joined', change.member.name, '', `view ${change.view}`)
    if (change.type === 'home-settled' && this.#failingOver.delete(change.home.top)) {
      const name = this.#nameOf(change.home.member)
      this.add('recovered', name, change.home.top, `running on ${name}`)
    }
    if (change.type === 'home-changed') this.#onHomeChange(change)
  }

  /** Only the loss of a node causes a failover. A root of a node that was stopped has moved. */
  #onHomeChange({ top, cause, ...change }: Extract<ClusterChange, { type: 'home-changed' }>): void {
    const [from, to] = [this.#nameOf(change.from), this.#nameOf(change.to)]
    const hasLeft =
      this.#node.cluster?.facts.ended().find(({ number }) => number === change.from)?.end === 'left'
    if (cause === 'lost' && !hasLeft) this.#failingOver.add(top)
    else if (cause !== 'found' && cause !== 'taken') this.#failingOver.delete(top)
    if (cause === 'claimed' || cause === 'released') return
    if (cause === 'stopped') return this.add('stopped', from, top, 'with its node')
    const kind = this.#failingOver.has(top) ? 'failover' : to === '' ? 'stopped' : 'moved'
    this.add(kind, to || from, top, to === '' ? 'waiting for a node' : `${from && `from ${from} `}to ${to}`)
  }

  #nameOf(member: number): string {
    const facts = this.#node.cluster?.facts
    return (facts?.member(member) ?? facts?.ended().find(({ number }) => number === member))?.name ?? ''
  }

  #trim(): void {
    for (const entries of Map.groupBy(this.#entries.values(), ({ kind }) => kind).values()) {
      const oldest = entries
        .toSorted((a, b) => (a.at < b.at ? -1 : Number(a.at > b.at)))
        .slice(0, -timelineEntriesMax)
      for (const { id } of oldest) this.#entries.delete(id)
    }
  }
}
