// Lists the entities of a type that have changed since a position.
//
// Journals only say which paths have new records; the walk reads the states, from their owners. A position has the tip
// of each member's journal, taken before any state is read, so a concurrent write is listed again by the next call.
// Compaction keeps the last record of every path, so it hides no change.
//
// Every entity is listed if no member can continue one of the position's marks: see change-position.ts.
import { randomUUID } from 'node:crypto'
import { isTrusted } from '../../../runtime/cluster/state/member.ts'
import { Fault } from '../../../runtime/faults/fault.ts'
import { retryOn } from '../../../runtime/messaging/retry.ts'
import { entityKeyOf } from '../../journal/walk.ts'
import { anchorAt, parsePosition, positionText, stateSignature } from './change-position.ts'
import { changedPathsCall } from './change-calls.ts'
import type { Mark } from './change-position.ts'
import type { ActorDefinition } from '../../../runtime/definitions/definition.ts'
import type { EntityWalk, WalkDeps } from './entity-walk.ts'
import type { EntityPage, ChangedPathsRequest, ChangedPaths } from './change-calls.ts'

const pageRecords = 256
const noSignature = '0'.repeat(16)
/** With more changed entities than this, listing all needs less memory. */
const rememberedPaths = 250_000

export type EntityChange =
  /** Every entity follows, so the reader discards those that it has. */
  | { readonly reset: true }
  | { readonly key: string; readonly version?: number | undefined; readonly state: unknown }
  | { readonly key: string; readonly deleted: true }
  /** The last item. */
  | { readonly position: string }

export interface FoundChanges {
  /** Sorted. Undefined if any entity may have changed. */
  readonly paths: readonly string[] | undefined
  /** The members turn records into states in different ways, as during a rollout. */
  readonly isMixed: boolean
  /** Call after the states were read. */
  position(): Promise<string>
  /** The same if no state was read, without asking the members again. */
  quietPosition(): string
}

interface MemberTip extends Pick<ChangedPaths, 'continued'> {
  readonly member: number
  readonly mark: Mark
}

export class EntityChanges {
  readonly #deps: WalkDeps
  readonly #walk: EntityWalk
  readonly #loads = new WeakMap<ActorDefinition, { loadId: string; signature?: Promise<string> }>()

  constructor(deps: WalkDeps, walk: EntityWalk) {
    this.#deps = deps
    this.#walk = walk
  }

  /** @param since `start`, or an earlier position @throws {Fault} `position-invalid`, and those of the walk */
  async *since(type: string, since: string): AsyncGenerator<EntityChange> {
    const found = await this.find(type, since)
    const { paths } = found
    if (paths === undefined) {
      yield { reset: true }
      yield* this.#read(type, undefined)
    } else
      for (let from = 0; from < paths.length; from += pageRecords)
        yield* this.#read(type, paths.slice(from, from + pageRecords))
    yield { position: await found.position() }
  }

  /**
   * The first half of `since`, for a reader that walks the entities itself.
   * @param staysInProcess the position ends with this process. A signature takes time, which stands still on a test node
   */
  async find(type: string, since: string, staysInProcess: boolean = false): Promise<FoundChanges> {
    const asked = { type, ...(staysInProcess && this.#deps.cluster() === undefined && { isLocal: true }) }
    this.#walk.definitionOf(type)
    const before = parsePosition(since)
    const { paths, tips } = await retryOn(this.#deps.host.clock, () => this.#scan(asked, before), {})
    return {
      paths,
      isMixed: new Set(tips.map(({ mark }) => mark.signature)).size > 1,
      position: async () => positionText(await Promise.all(tips.map((tip) => this.#anchored(asked, tip)))),
      quietPosition: () => positionText(tips.map(({ mark }) => mark)),
    }
  }

  async ownPaths({ type, from, marks = [], isLocal = false }: ChangedPathsRequest): Promise<ChangedPaths> {
    const { host, types } = this.#deps
    const { definition } = types.get(type) ?? {}
    const journal = host.durability?.journal
    if (definition === undefined || journal === undefined) return { paths: [] }
    const load = this.#loads.get(definition) ?? { loadId: randomUUID() }
    this.#loads.set(definition, load)
    const signature = isLocal
      ? noSignature
      : await (load.signature ??= stateSignature(definition, host.clock))
    const own = { loadId: load.loadId, signature }
    if (from !== undefined) {
      const { records, next } = await journal.feed(from, { countMax: pageRecords })
      return {
        mark: { ...own, tip: next },
        paths: records.map(({ id }) => id).filter((id) => id.startsWith(`${type}/`)),
      }
    }
    await journal.refreshTip?.()
    const tip = Math.max(1, journal.tip)
    const owner = journal.isShared === true || this.#deps.cluster() === undefined ? '' : host.name
    let continued = marks.find(({ loadId }) => loadId === own.loadId)
    // Damage can remove records before an anchor.
    for (const mark of journal.mayLack === true ? [] : marks) {
      if (continued !== undefined || mark.anchor === undefined) continue
      if ((await anchorAt(journal, owner, mark.anchor.position))?.digest === mark.anchor.digest)
        continued = mark
    }
    return { mark: { ...own, tip, anchor: await anchorAt(journal, owner, tip - 1) }, paths: [], continued }
  }

  async #ask(member: number, request: ChangedPathsRequest): Promise<ChangedPaths> {
    const cluster = this.#deps.cluster()
    return cluster === undefined
      ? await this.ownPaths(request)
      : await cluster.calls.ask(member, changedPathsCall, request)
  }

  /** The states may be newer than the tip, so the anchor is taken after them. A member that has stopped gets none. */
  async #anchored(asked: ChangedPathsRequest, { member, mark }: MemberTip): Promise<Mark> {
    const now = await this.#ask(member, asked).catch(() => undefined)
    return { ...mark, anchor: now?.mark?.loadId === mark.loadId ? now.mark.anchor : undefined }
  }

  /** Without `paths`, any entity may have changed. */
  async #scan(
    asked: ChangedPathsRequest,
    marks: readonly Mark[],
  ): Promise<{ paths?: string[]; tips: MemberTip[] }> {
    const { host } = this.#deps
    const cluster = this.#deps.cluster()
    const members = cluster ? [...cluster.facts.members()].filter(isTrusted).map(({ number }) => number) : [0]
    const all = await Promise.all(
      Array.from(members, async (member) => ({ member, ...(await this.#ask(member, { ...asked, marks })) })),
    )
    const tips = all.flatMap(({ member, mark, continued }) => (mark ? { member, mark, continued } : []))
    const scanned = journalsToScan(marks, tips, host.durability?.journal.isShared === true)
    if (scanned.length === 0) return { tips }
    const paths = new Set<string>()
    for (const { member, mark, continued } of scanned) {
      // A member that has joined is read from its start.
      let from = continued?.tip ?? 1
      if (from > mark.tip) return { tips }
      while (from < mark.tip) {
        const page = await this.#ask(member, { ...asked, from })
        for (const path of page.paths) paths.add(path)
        if (page.mark?.loadId !== mark.loadId || paths.size > rememberedPaths) return { tips }
        from = page.mark.tip
      }
    }
    return { paths: [...paths].toSorted(), tips }
  }

  async *#read(type: string, paths: readonly string[] | undefined): AsyncGenerator<EntityChange> {
    const missing = new Set(paths)
    for (let after: string | undefined | null; after !== null;) {
      const page: EntityPage = await this.#walk.page({ type, paths, after, withStates: true })
      for (const { path, key, state, fault, version } of page.entities) {
        if (fault !== undefined) throw Fault.from(fault)
        missing.delete(path)
        yield { key, ...(version !== undefined && { version }), state }
      }
      after = page.next
    }
    for (const key of Array.from(missing, entityKeyOf)) if (key !== undefined) yield { key, deleted: true }
  }
}

/** The members whose journals together have every change since the marks, or none if a change may be missing. */
function journalsToScan(
  marks: readonly Mark[],
  tips: readonly MemberTip[],
  isShared: boolean,
): readonly MemberTip[] {
  const isReloaded = tips.some(({ mark, continued }) => mark.loadId !== continued?.loadId)
  const signatures = new Set([...marks, ...tips.map(({ mark }) => mark)].map(({ signature }) => signature))
  if (marks.length === 0 || (signatures.size > 1 && (isReloaded || marks.length !== tips.length))) return []
  if (isShared) return tips.filter(({ continued }) => continued !== undefined).slice(0, 1)
  return marks.every(({ loadId }) => tips.some(({ continued }) => continued?.loadId === loadId)) ? tips : []
}
