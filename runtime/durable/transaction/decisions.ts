// What one thread knows of its transactions, for readers that must see each of them whole.
//
// The counts prove that no part of a transaction was appended during a read. A hold only helps them to stand still, so
// it may end at any time. Nothing here is stored: only records show a transaction that is in doubt after a crash.
import { randomId } from '../../messaging/outgoing-call.ts'
import { invariant } from '../../base/invariant.ts'
import { within } from '../../time/timeout.ts'
import type { Host } from '../../cell/cell.ts'

/** How long a decision counts as being applied, if its decider never hears that it has been. */
const applyingMsMost = 1_000
/** After a hold, readers rest this many times as long, so that all of them together hold for a tenth of the time. */
const restFactor = 9
const restMsMost = 2_000

export interface DecisionsRequest {
  readonly types: readonly string[]
  /** Delays new decisions that touch the types. The answer waits until the earlier ones are applied. */
  readonly hold?: { readonly id: string; readonly leaseMs: number }
  /** The id of a hold to end. */
  readonly release?: string
}

export interface DecisionsAnswer {
  /** Changes with a restart, and whenever an entity of the types appends its part of a transaction or has written it. */
  readonly counts: string
  /** A part has been appended, and a reader may not see it yet. */
  readonly isWriting: boolean
  /** The transactions whose deciders are locked here, and so have not decided. */
  readonly undecided: readonly string[]
  /** A decision made here may not have been applied yet. */
  readonly isApplying: boolean
  /** How long the next hold should wait. */
  readonly restMs: number
}

interface Span extends PromiseWithResolvers<void> {
  readonly types: readonly string[]
}

export class Decisions {
  readonly undecided: Set<string> = new Set()
  /** In the main thread, the types of which a worker has locked an entity. */
  readonly typesOfWorkers: Set<string> = new Set()
  readonly #host: Host
  /** Undefined until the first reader asks. Until then, no decision needs to be followed. */
  #incarnation: string | undefined = undefined
  readonly #counts = new Map<string, { appended: number; written: number }>()
  readonly #holds = new Map<string, Span>()
  readonly #applying = new Map<string, Span>()
  #restsUntilMs = 0

  constructor(host: Host) {
    this.#host = host
  }

  /** Only the holds that exist now, so that a decision waits for one lease at most. */
  heldFor(paths: readonly string[]): Promise<unknown> | undefined {
    const holds = this.#holds.size === 0 ? [] : overlapping(this.#holds, paths.map(typeOf))
    return holds.length === 0 ? undefined : Promise.all(holds)
  }

  /** Call when an entity is locked, which precedes any record of the transaction. */
  locked(path: string): void {
    const type = typeOf(path)
    if (this.#counts.has(type)) return
    this.#counts.set(type, { appended: 0, written: 0 })
    this.#host.durability?.indexer?.locks?.(type)
  }

  /** Call in the turn in which the entity appends its part. @returns what to call when that write has ended */
  count(path: string): () => void {
    const count = this.#counts.get(typeOf(path))
    invariant(count !== undefined, 'An entity appended a part of a transaction without a lock')
    count.appended++
    return () => void count.written++
  }

  decided(id: string, paths: readonly string[]): void {
    if (this.#incarnation !== undefined)
      void this.#begin(this.#applying, id, paths.map(typeOf), applyingMsMost)
  }

  applied(id: string): void {
    this.#applying.get(id)?.resolve()
  }

  async answer({ types, hold, release }: DecisionsRequest): Promise<DecisionsAnswer> {
    const { clock, random } = this.#host
    this.#incarnation ??= randomId(random)
    if (hold !== undefined) {
      const startMs = clock.now()
      void this.#begin(this.#holds, hold.id, types, hold.leaseMs).then(() =>
        this.#rest(clock.now() - startMs),
      )
      await within(clock, { ms: hold.leaseMs }, Promise.all(overlapping(this.#applying, types)))
    }
    if (release !== undefined) this.#holds.get(release)?.resolve()
    const counts = types.map((type) => this.#counts.get(type) ?? { appended: 0, written: 0 })
    return {
      counts: `${this.#incarnation} ${counts.map(({ appended, written }) => appended + written).join()}`,
      isWriting: counts.some(({ appended, written }) => appended > written),
      undecided: [...this.undecided],
      isApplying: overlapping(this.#applying, types).length > 0,
      restMs: Math.max(0, this.#restsUntilMs - clock.now()),
    }
  }

  #rest(heldMs: number): void {
    const nowMs = this.#host.clock.now()
    const restMs = Math.max(0, this.#restsUntilMs - nowMs) + restFactor * heldMs
    this.#restsUntilMs = nowMs + Math.min(restMs, restMsMost)
  }

  async #begin(spans: Map<string, Span>, id: string, types: readonly string[], ms: number): Promise<void> {
    const span = { ...Promise.withResolvers<void>(), types }
    spans.set(id, span)
    await within(this.#host.clock, { ms }, span.promise)
    spans.delete(id)
    span.resolve()
  }
}

const byHost = new WeakMap<Host, Decisions>()

export function decisionsOf(host: Host): Decisions {
  const decisions = byHost.get(host) ?? new Decisions(host)
  byHost.set(host, decisions)
  return decisions
}

function typeOf(path: string): string {
  return path.slice(0, path.indexOf('/'))
}

function overlapping(spans: Map<string, Span>, types: readonly string[]): Promise<void>[] {
  return [...spans.values()].flatMap((span) =>
    span.types.some((type) => types.includes(type)) ? span.promise : [],
  )
}
