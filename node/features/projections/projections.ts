// Tracks a node's projections and event streams, enforces their limits and closes them at shutdown.
import { startProjection } from './start-projection.ts'
import { checkSpec } from './projection-spec.ts'
import { EventStream } from './event-stream.ts'
import { Fault } from '../../../runtime/faults/fault.ts'
import type { AnyProjectionSpec, ProjectionSpec } from './projection-spec.ts'
import type { ClusterReaderContext } from './cluster-reader.ts'
import type { CommitCodec } from '../../../runtime/contracts/commit.ts'
import type { EventOptions } from './event-stream.ts'
import type { Journal } from '../../../runtime/contracts/journal.ts'
import type { RecordReader } from '../../cluster/commit-feed/journal-reader.ts'
import type { Projection } from './projection.ts'
import type { CheckpointContext } from './checkpoint-store.ts'

/** Maximum projections per node, including failed ones that are still listed. */
export const projectionsMax = 64
/** Maximum concurrent event streams per node. */
export const eventStreamsMax = 256

export interface ProjectionsContext extends Omit<ClusterReaderContext, 'journal' | 'codec'> {
  /** Whether other nodes write events to journals of their own, as in an embedded cluster. */
  hasOtherJournals?(): boolean
  /** Throws unless the running code may read every actor's events. */
  checkReader?(attempt: string): void
  /** Undefined on a node without a journal. */
  durability(): { readonly journal: Journal; readonly codec: CommitCodec } | undefined
}

export class Projections {
  readonly #context: ProjectionsContext
  /** By name; the value is undefined during startup. */
  readonly #projections = new Map<string, Projection | undefined>()
  readonly #starting = new Set<Promise<unknown>>()
  readonly #readers = new Map<number, RecordReader>()
  #isClosed = false

  constructor(context: ProjectionsContext) {
    this.#context = context
  }

  /** Running and failed projections, in start order. */
  get list(): readonly Projection[] {
    return [...this.#projections.values()].filter((projection) => projection !== undefined)
  }

  /** @throws {Fault} `journal-missing` `projection-stopped` `position-invalid` `filter-invalid`; `event-streams-full` once it is iterated */
  events(options: EventOptions): EventStream {
    const enter = (reader: RecordReader): (() => void) => this.#enter(reader)
    return new EventStream(
      { ...this.#journal('read events'), enter, nextSlot: () => this.#nextSlot() },
      this.#withScope(options),
    )
  }

  /** @throws {Fault} see `Node.project` */
  async project<S, E>(spec: ProjectionSpec<S, E>): Promise<Projection<S>> {
    // Payloads come from the journal, so the handlers' types cannot be checked.
    const any = spec as unknown as AnyProjectionSpec
    checkSpec(any)
    const { name } = any
    const context = this.#journal(`start the projection "${name}"`)
    this.#reserve(name)
    const starting = startProjection<S>(context, this.#withScope(any), any.scope)
    this.#starting.add(starting)
    try {
      const projection = await starting
      this.#projections.set(name, projection)
      void projection.ended.then(() => this.#ended(projection))
      return projection
    } catch (fault) {
      this.#projections.delete(name)
      throw fault
    } finally {
      this.#starting.delete(starting)
    }
  }

  /** Closes all streams, checkpoints and stops all projections, and rejects new ones. */
  async close(): Promise<void> {
    this.#isClosed = true
    for (const reader of this.#readers.values()) reader.close()
    await Promise.allSettled(this.#starting)
    await Promise.all(this.list.map((projection) => projection.stop()))
  }

  /** A reader without a scope gets all events on a lone node and on PostgreSQL, so it should in an embedded cluster too. */
  #withScope<T extends Pick<EventOptions, 'scope'>>(options: T): T {
    const context = this.#context
    if (context.hasOtherJournals?.() !== true || options.scope !== undefined) return options
    return { ...options, scope: 'cluster' }
  }

  #journal(attempt: string): CheckpointContext {
    this.#context.checkReader?.(attempt)
    if (this.#isClosed) throw closed(attempt)
    const durability = this.#context.durability()
    if (durability !== undefined) return { ...this.#context, ...durability }
    throw new Fault('journal-missing', `Cannot ${attempt}: the node has no journal`, {
      hint: 'Start the node with the option `journal`.',
    })
  }

  #reserve(name: string): void {
    const known = this.#projections.get(name)
    if (this.#projections.has(name) && known?.status !== 'failed') throw taken(name)
    this.#projections.delete(name)
    if (this.#projections.size >= projectionsMax) this.#forgetFailed()
    if (this.#projections.size >= projectionsMax) throw full(name)
    this.#projections.set(name, undefined)
  }

  /** Evicts the oldest failed projection. */
  #forgetFailed(): void {
    const failed = this.list.find(({ status }) => status === 'failed')
    if (failed !== undefined) this.#projections.delete(failed.name)
  }

  #ended(projection: Projection): void {
    const { fault } = projection
    if (fault !== undefined) this.#context.warn?.(`${fault.message}. ${fault.hint}`)
    if (projection.status === 'failed' || this.#projections.get(projection.name) !== projection) return
    this.#projections.delete(projection.name)
  }

  #enter(reader: RecordReader): () => void {
    if (this.#isClosed) reader.close()
    if (this.#readers.size >= eventStreamsMax) throw streamsFull()
    const slot = this.#nextSlot()
    this.#readers.set(slot, reader)
    return () => void this.#readers.delete(slot)
  }

  #nextSlot(): number {
    let slot = 0
    while (this.#readers.has(slot)) slot++
    return slot
  }
}

function closed(attempt: string): Fault {
  return new Fault('projection-stopped', `Cannot ${attempt}: the node is stopping`, {
    hint: 'Start it on a running node.',
  })
}

function taken(name: string): Fault {
  return new Fault(
    'projection-taken',
    `Cannot start the projection "${name}": one of that name runs on this node`,
    { hint: 'Stop it first, or give this one another name.' },
  )
}

function full(name: string): Fault {
  return new Fault(
    'projections-full',
    `Cannot start the projection "${name}": ${projectionsMax} run on this node already`,
    { hint: 'Stop an unused projection, or combine two.' },
  )
}

function streamsFull(): Fault {
  return new Fault('event-streams-full', `Cannot read events: ${eventStreamsMax} streams are read already`, {
    hint: 'Close unused streams by leaving their loop or aborting their signal.',
  })
}
