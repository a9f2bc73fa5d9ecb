// Rehearses a release on stored data. It reads every entity with the new definitions, and changes nothing.
import { isDeepStrictEqual } from 'node:util'
import { isKeyStream } from '../../../runtime/durable/keys/key-archive.ts'
import { payloadDigest } from '../../../runtime/durable/keys/digest.ts'
import { commitOf, journalSource, Replay } from '../../../runtime/durable/state/replay.ts'
import { Fault } from '../../../runtime/faults/fault.ts'
import { hasTrait } from '../../../runtime/faults/declaration.ts'
import { unwrapped } from '../../../runtime/protocol/call-message.ts'
import { loadedApps } from '../app.ts'
import { closedByDefault, looseRules } from '../closed-check.ts'
import { entityKeyOf, readEntity, storedEntity, walkHeads } from '../../journal/walk.ts'
import { familyNames } from '../../platform/modules/families.ts'
import { isActive } from '../../features/workflows/history/history.ts'
import { bodyOfWorkflow } from '../../features/workflows/workflow.ts'
import { loadTables } from '../../features/queries/index.ts'
import { TypeFindings } from './findings.ts'
import {
  indexProblem,
  loadProblem,
  outdatedRow,
  shapeProblems,
  viewProblem,
  columnsProblem,
} from './state-checks.ts'
import { pendingProblem, runProblem } from './work-checks.ts'
import { initialStateProblem, upgradeProblem } from './upgrade-checks.ts'
import { optionWarnings } from '../../../runtime/definitions/definition-options.ts'
import { FieldChanges } from './field-changes.ts'
import { readNotedDefaults } from './noted-defaults.ts'
import { copyData } from '../../../runtime/base/copy-data.ts'
import { unguardedAdvice } from '../../features/workflows/replay/author-advice.ts'
import { unguardedStepNames } from '../../features/workflows/replay/check-replay.ts'
import { TenantKeys } from './tenant-keys.ts'
import type { IndexDatabase, IndexRow, IndexStore, TableChoice } from '../../features/queries/index.ts'
import type { Clock } from '../../../runtime/contracts/clock.ts'
import type { JournalHead } from '../../../runtime/contracts/journal.ts'
import type { ActorDefinition } from '../../../runtime/definitions/definition.ts'
import type { DeliveryState } from '../../../runtime/durable/delivery-state.ts'
import type { Durability } from '../../../runtime/durable/durable-context.ts'
import type { Definitions } from '../../platform/modules/definitions.ts'
import type { History } from '../../features/workflows/history/history.ts'
import type { Problem, ReleaseFinding } from './findings.ts'
import type { Defaults } from './noted-defaults.ts'

const checkedAtOnce = 32
/** Of each type, so many entities with a snapshot are also replayed from their first event, if it is this near. So many runs are searched for steps without a compensation. */
const comparedReplays = { entities: 100, records: 10_000, runs: 1_000 }

/** The journal of one node, or a shared store. */
export interface CheckedStore extends Durability {
  /** A backup has no indexes. */
  readonly indexes?: IndexDatabase | undefined
  /** False for a replica that another of the stores has too. */
  isAuthoritative?(path: string): Promise<boolean>
}

export interface CheckOptions {
  readonly clock: Clock
  readonly signal?: AbortSignal | undefined
  /** Returns further warnings about a stored entity. */
  readonly checkState?: ((type: string, state: unknown) => Promise<readonly string[]>) | undefined
  readonly progress?: ((paths: number) => void) | undefined
}

/** @throws {Fault} those of the stores */
export async function checkRelease(
  definitions: Definitions,
  stores: readonly CheckedStore[],
  options: CheckOptions,
): Promise<ReleaseFinding[]> {
  const check = new ReleaseCheck(definitions, options)
  let paths = 0
  for (const store of stores)
    for await (const heads of walkHeads(store.journal, '')) {
      options.signal?.throwIfAborted()
      const actors = heads.filter(({ id }) => !id.startsWith('$') && !isKeyStream(id))
      const isOwn = await Promise.all(
        actors.map(async ({ id }) => (await store.isAuthoritative?.(id)) ?? true),
      )
      const own = actors.filter((_, index) => isOwn[index])
      for (const [type, some] of Map.groupBy(own, ({ id }) => typeOf(id))) await check.take(store, type, some)
      options.progress?.((paths += own.length))
    }
  return check.findings()
}

interface TypeCheck {
  readonly found: TypeFindings
  /** The table that the release would keep in each store. */
  readonly tables: Map<CheckedStore, TableChoice>
  fields?: FieldChanges
  readMs: number
  compared: number
}

class ReleaseCheck {
  readonly #definitions: Definitions
  readonly #clock: Clock
  readonly #checkState: CheckOptions['checkState']
  readonly #types = new Map<string, TypeCheck>()
  readonly #tenants: TenantKeys
  /** What the previous release has noted in each store. */
  readonly #defaults = new Map<CheckedStore, ReadonlyMap<string, Defaults>>()
  /** The first segments of the apps' declared roots. */
  readonly #roots: ReadonlySet<string>
  /** An actor that an app spawns can have any path, so data without a type may belong to it. */
  readonly #spawnsActors: boolean

  constructor(definitions: Definitions, { clock, checkState }: CheckOptions) {
    const apps = loadedApps(definitions)
    this.#definitions = definitions
    this.#clock = clock
    this.#checkState = checkState
    this.#tenants = new TenantKeys(apps)
    this.#roots = new Set(
      apps.flatMap(({ singletons, perNode }) => [...singletons.keys(), ...perNode.keys()].map(typeOf)),
    )
    this.#spawnsActors = apps.some(
      ({ name, spec }) =>
        !familyNames().includes(name) && spec.actors?.some((actor) => definitions.get(actor.name).isDurable),
    )
  }

  async take(store: CheckedStore, type: string, heads: readonly JournalHead[]): Promise<void> {
    const definition = this.#definitions.find(type)
    const { entities = [], others = [] } = Object.groupBy(heads, ({ id }) =>
      entityKeyOf(id) === undefined || definition?.isDurable !== true || this.#roots.has(type)
        ? 'others'
        : 'entities',
    )
    for (const head of others) await this.#checkUndefined(store, head)
    if (definition === undefined || entities.length === 0) return
    const check = this.#checkOf(type)
    if (!this.#defaults.has(store)) this.#defaults.set(store, await readNotedDefaults(store))
    if (definition.spec.index !== undefined && store.indexes !== undefined && !check.tables.has(store))
      check.tables.set(
        store,
        await this.#tablesIn({ database: store.indexes, durability: store }, definition),
      )
    const { own, previous } = check.tables.get(store) ?? {}
    const rows = await (previous?.table ?? own)?.rowsOf(entities.map(({ id }) => id))
    const startMs = this.#clock.now()
    while (entities.length > 0)
      await Promise.all(
        entities
          .splice(0, checkedAtOnce)
          .map((head) => this.#checkEntity(store, definition, head, rows?.get(head.id))),
      )
    check.readMs += this.#clock.now() - startMs
  }

  findings(): ReleaseFinding[] {
    const apps = loadedApps(this.#definitions)
    for (const [type, example, problem, count] of this.#tenants.orphans())
      this.#checkOf(type).found.add(example, problem, count)
    for (const app of apps) {
      for (const { type, problem, hint } of looseRules(app, apps))
        this.#checkOf(type).found.note(`the app "${app.name}" will not start: ${problem}. ${hint}`, 'failure')
      for (const { type, problem, hint } of closedByDefault(app, apps))
        this.#checkOf(type).found.note(`${problem}. ${hint}`)
    }
    for (const { definition } of this.#definitions.list())
      for (const warning of optionWarnings(definition))
        this.#checkOf(definition.name).found.note(`it ${warning}`)
    return [...this.#types]
      .toSorted(([a], [b]) => (a < b ? -1 : 1))
      .flatMap(([type, { found, tables, readMs, fields }]) => {
        fields?.addRenames(found)
        const definition = this.#definitions.find(type)
        const missing = [...tables.values()].filter(({ own }) => own === undefined)
        const how = missing.every(({ previous }) => previous !== undefined)
          ? 'built while queries go on'
          : 'rebuilt'
        if (found.entities > 0 && missing.length > 0)
          found.note(`its index will be ${how}: about ${Math.max(1, Math.round(readMs / 1_000))} s`)
        return found.list(definition !== undefined)
      })
  }

  /** Has a `previous` table only if that table would answer queries. */
  async #tablesIn(store: IndexStore, definition: ActorDefinition): Promise<TableChoice> {
    const { canAnswerMeanwhile, chooseTable } = await loadTables()
    const { previous, ...choice } = await chooseTable(store, definition, { trustsVersion: true })
    const isOnline = previous !== undefined && canAnswerMeanwhile(store.database, previous)
    return { ...choice, previous: isOnline ? previous : undefined }
  }

  async #checkEntity(
    store: CheckedStore,
    definition: ActorDefinition,
    head: JournalHead,
    row: Pick<IndexRow, 'id' | 'seq' | 'data'> | undefined,
  ): Promise<void> {
    const { id } = head
    const { found } = this.#checkOf(definition.name)
    const add = (problem: Problem | undefined): void => problem && found.add(id, problem)
    const entity = storedEntity(definition, id)
    let replay: Replay
    try {
      replay = await readEntity(store, entity, head)
      if (replay.conversion !== 'none' && definition.keepsState)
        store.codec.encode(
          { state: { version: 0, data: replay.state, isChecked: definition.isAtomic } },
          'store the converted state',
        )
    } catch (error) {
      if (Fault.is(error) && hasTrait(error, 'storage')) throw error
      found.entities++
      return add(loadProblem(error))
    }
    await this.#checkPending(definition, id, replay.deliveryState)
    add(this.#tenants.take(definition, id, replay))
    if (!replay.hasData) return
    found.entities++
    for (const warning of (await this.#checkState?.(definition.name, replay.state)) ?? []) found.note(warning)
    // A dormant entity's random default differs each time, until the entity is converted.
    const isRandom = async (): Promise<boolean> =>
      payloadDigest((await readEntity(store, entity, head)).state) !== payloadDigest(replay.state)
    const { added = [], removed = [] } = this.#checkOf(definition.name).tables.get(store)?.previous ?? {}
    const indexed = indexProblem(
      definition,
      replay,
      store.codec,
      row && { ...row, ignored: [...added, ...removed] },
    )
    add(
      indexed === outdatedRow && (await isRandom())
        ? { level: 'warning', claim: 'have a random index value until "troupe migrate" stores it' }
        : indexed,
    )
    add(columnsProblem(definition, replay.state))
    add(viewProblem(definition, replay.state, entityKeyOf(id) ?? ''))
    const body = bodyOfWorkflow(definition)
    if (body !== undefined && this.#checkOf(definition.name).compared++ < comparedReplays.runs) {
      const run = { path: id, history: replay.state as History, copy: copyData }
      for (const name of await unguardedStepNames(body, run, this.#clock))
        found.note(`a new run ${unguardedAdvice(name)}`)
    }
    if (body === undefined) {
      // The shape of a cron job's state is Troupe's own.
      if (!definition.understands('resolveStuck')) {
        const fields = (this.#checkOf(definition.name).fields ??= new FieldChanges(definition))
        const [initial, previous] = [entity.fresh(), this.#defaults.get(store)?.get(definition.name)]
        for (const problem of fields.take(id, replay, initial, previous)) add(problem)
        for (const problem of shapeProblems(replay, initial)) add(problem)
      }
      add(await this.#replayProblem(store, definition, head, replay))
      if (definition.version === 1 && definition.spec.upgrade !== undefined)
        add({
          level: 'warning',
          claim: 'are not converted, because the definition has an upgrade and its version is still 1',
        })
      add(await (replay.conversion === 'upgraded' ? upgradeProblem : initialStateProblem)(store, entity))
      if (replay.conversion === 'upgraded' && !definition.keepsState) {
        found.note(
          'its upgrade gets a state from before the latest events, so only event functions can derive a field from those',
        )
      }
      if (replay.conversion === 'added-fields')
        found.note('it has new fields; run "troupe migrate" before a later release changes or converts them')
      if (replay.conversion === 'upgraded' && definition.spec.downgrade === undefined)
        found.note(
          'it has an upgrade and no downgrade, so an entity that changes cannot return to the previous release',
        )
    } else if (isActive(replay.state as History)) {
      found.openRuns++
      add(await runProblem(body, id, replay.state as History, this.#clock))
    }
  }

  async #checkPending(
    definition: ActorDefinition,
    path: string,
    { timers, unacked }: DeliveryState,
  ): Promise<void> {
    for (const timer of timers.values()) {
      const problem = await pendingProblem(definition, path, timer, 'timers')
      if (problem !== undefined) this.#checkOf(definition.name).found.add(path, problem)
    }
    for (const [to, messages] of unacked) {
      const receiver = this.#definitions.find(typeOf(to))
      if (entityKeyOf(to) === undefined || (receiver === undefined && this.#mayBeRoot(to))) continue
      for (const message of messages) {
        const problem: Problem | undefined =
          receiver === undefined
            ? { level: 'failure', unit: 'messages', claim: 'wait for this type, which this release lacks' }
            : await pendingProblem(receiver, to, unwrapped(message), 'messages')
        if (problem !== undefined) this.#checkOf(typeOf(to)).found.add(to, problem)
      }
    }
  }

  /** A changed event function gives an entity another state, depending on whether a snapshot covers the event. */
  async #replayProblem(
    { journal, codec }: CheckedStore,
    definition: ActorDefinition,
    head: JournalHead,
    quick: Replay,
  ): Promise<Problem | undefined> {
    if (
      definition.keepsState ||
      head.snapshotSeq === 0 ||
      quick.conversion !== 'none' ||
      head.seq - head.firstSeq > comparedReplays.records
    )
      return undefined
    if (this.#checkOf(definition.name).compared++ >= comparedReplays.entities) return undefined
    const full = new Replay(storedEntity(definition, head.id), 'start')
    await journalSource(journal, head.id)('start', (record) => full.take(record, commitOf(codec, record)))
    if (
      full.hasGap ||
      full.seq !== quick.seq ||
      full.conversion !== 'none' ||
      isDeepStrictEqual(full.state, quick.state)
    )
      return undefined
    return {
      level: 'warning',
      claim:
        'get another state from their events than from their snapshot (raise version, without an upgrade, to use the events)',
    }
  }

  /** Records do not name their definition, so only the path tells an entity from a root or a child. */
  async #checkUndefined({ journal, codec }: CheckedStore, head: JournalHead): Promise<void> {
    const { id } = head
    const type = typeOf(id)
    if (isBuiltIn(type)) return
    const stored = { hasData: false }
    await journalSource(
      journal,
      id,
      head,
    )('snapshot', (record) => {
      const { state, events, timers = [] } = commitOf(codec, record)
      stored.hasData ||= (state ?? events) !== undefined || timers.some(({ key }) => !key.startsWith('$'))
    })
    if (!stored.hasData) return
    const isActor = entityKeyOf(id) === undefined || this.#mayBeRoot(id)
    const { found } = this.#checkOf(isActor ? '(actors)' : type)
    found.entities++
    found.add(
      id,
      isActor
        ? { level: 'warning', claim: 'are not checked, because no entity type has their path' }
        : { level: 'failure', claim: 'have data, and this release has no durable definition for them' },
    )
  }

  #mayBeRoot(path: string): boolean {
    return this.#spawnsActors || this.#roots.has(typeOf(path)) || isBuiltIn(typeOf(path))
  }

  #checkOf(type: string): TypeCheck {
    const check = this.#types.get(type) ?? {
      found: new TypeFindings(type),
      tables: new Map(),
      readMs: 0,
      compared: 0,
    }
    this.#types.set(type, check)
    return check
  }
}

/** The bundled apps keep their roots under their own names, and Troupe's own tests cover their formats. */
function isBuiltIn(type: string): boolean {
  return (bundled ??= new Set(familyNames())).has(type)
}

let bundled: ReadonlySet<string> | undefined

function typeOf(path: string): string {
  return path.split('/', 1).join('')
}
