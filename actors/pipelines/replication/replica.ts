// Brings a target up to date, one batch at a time. This module owns the replica's state.
//
// A batch ends at a position of the log. The tables are described at or after that position, so `evolve` sees every
// change that the slot does not report. A table with such a change keeps its rows while it is copied to staging. The
// slot is not confirmed meanwhile, so the log can be read again from the copy's snapshot: by an `Installation` while
// other tables stream, and otherwise by the batch that installs the copy.
import assert from 'node:assert/strict'
import { Fault } from 'troupe'
import { lsnNumber, lsnText } from '../connectors/postgres/pgoutput.ts'
import { Background, stageTables } from './background.ts'
import { ChangeBuffer } from './change-buffer.ts'
import { evolve, layoutOf } from './evolution.ts'
import { alteredFailure, codeOf, forTable, isRace, TableFailure } from './failures.ts'
import { Installation, installCopies } from './installation.ts'
import { insertedSince, keepsChecksum } from './polling.ts'
import { formerHolders, heldBy, isSoleHolder, renamedHolder, withNewRelations } from './row-holders.ts'
import { mark } from './source.ts'
import { excludedNames } from './exclusions.ts'
import type { Copy } from './background.ts'
import type { Followed } from './change-buffer.ts'
import type { Layout } from './evolution.ts'
import type { RowHolders } from './row-holders.ts'
import type { SourceTable } from './source-tables.ts'
import type { Snapshot, Source } from './source.ts'
import type { CopiedTable, ReplicaState, Target, TargetTransaction } from './target.ts'

/** Time between two comparisons of the tables that a replica cannot stream. Long scans lengthen it. */
const comparisonIntervalMsMin = 2000
/** While only other tables change, the stored position follows at this interval, which releases their log. */
const idleSaveIntervalMs = 10_000
/** The commit record of a marker takes 48 bytes, and no two commit records fit in this. */
const markerCommitBytesMax = 56n
/** Failures in a row after which one table of a replica pauses. */
const tableFailuresMax = 3

export interface Batch {
  readonly rowsCopied: number
  readonly changes: number
  /** The tables that stream have all that had committed when the batch began. */
  readonly isCurrent: boolean
}

export interface TableStatus {
  readonly name: string
  readonly state: 'streaming' | 'polling' | 'copying' | 'paused'
  /** The table has the transactions up to this time. */
  readonly asOfMs: number | undefined
  readonly cause?: string | undefined
}

/**
 * The work beside the stream. Copies are made in `staging`, and wait in `streaming` until a batch installs them or
 * starts `installing`, which has all staged copies. Both return to `streaming`.
 */
type Phase =
  | { readonly name: 'streaming' }
  | { readonly name: 'staging'; readonly copies: Background<(Copy | TableFailure)[]> }
  | { readonly name: 'installing'; readonly installation: Installation }

const definitionOf = ({ columns }: Layout): string =>
  JSON.stringify(columns.map(({ number, name, type }) => [number, name, type]))
const versionOf = (table: SourceTable | undefined): string =>
  `${table?.shape.signature} ${table?.problem?.message} ${table?.partitions.map(({ id }) => id).join()}`

export class Replica {
  readonly #source: Source
  readonly #target: Target
  readonly #log: (line: string) => void
  #state: ReplicaState
  #tables: readonly SourceTable[] = []
  /** The end of the last batch. The stored position is behind it while there is nothing to write. */
  #position: bigint
  #phase: Phase = { name: 'streaming' }
  readonly #staged = new Map<string, Copy>()
  /** What the current batch does with the staged copies. */
  #turn: 'wait' | 'advance' | 'commit' = 'wait'
  /** A table is tried again when its definition in the source changes. */
  readonly #paused = new Map<string, { failure: TableFailure; version: string }>()
  readonly #failures = new Map<string, number>()
  readonly #asOfMs = new Map<string, number>()
  #races = 0
  #savedMs = Date.now()
  #compareAtMs = 0
  /** The end of the log after the last batch that left nothing to do. */
  #walPosition: string | undefined

  constructor(source: Source, target: Target, state: ReplicaState, log: (line: string) => void) {
    this.#source = source
    this.#target = target
    this.#state = state
    this.#position = lsnNumber(state.lsn)
    this.#log = log
  }

  /** Checks the invariants of `Phase`. */
  #enter(next: Phase): void {
    const names = [this.#phase.name, next.name]
    const change = `A replica went from ${names.join(' to ')} with ${this.#staged.size} staged copies`
    assert.ok(names.includes('streaming') && this.#phase.name !== next.name, change)
    assert.equal(this.#staged.size > 0, names.includes('installing'), change)
    this.#phase = next
  }

  get #staging(): Background<(Copy | TableFailure)[]> | undefined {
    return this.#phase.name === 'staging' ? this.#phase.copies : undefined
  }

  get #installation(): Installation | undefined {
    return this.#phase.name === 'installing' ? this.#phase.installation : undefined
  }

  get #holders(): RowHolders {
    return this.#state.holders ?? {}
  }

  get state(): ReplicaState {
    return this.#state
  }

  /** Resolves when the running part of a copy ends. */
  get copying(): Promise<void> | undefined {
    return (this.#staging ?? this.#installation?.round)?.settled
  }

  /** Waits for the work in the background, whose signal must have aborted. */
  async close(): Promise<void> {
    await this.copying
    await this.#endInstallation()
  }

  get failures(): TableFailure[] {
    return Array.from(this.#paused.values(), ({ failure }) => failure)
  }

  get tables(): TableStatus[] {
    const entries = new Map(this.#state.tables.map((entry) => [entry.name, entry]))
    return [...new Set([...entries.keys(), ...this.#paused.keys()])].toSorted().map((name) => {
      const { shape, checksum } = entries.get(name) ?? {}
      const cause = this.#paused.get(name)?.failure.message
      const state = shape === undefined ? 'copying' : checksum === undefined ? 'streaming' : 'polling'
      return { name, state: cause === undefined ? state : 'paused', cause, asOfMs: this.#asOfMs.get(name) }
    })
  }

  /** Copies a table again, also a paused one. */
  async resync(name: string): Promise<void> {
    this.#paused.delete(name)
    this.#failures.delete(name)
    this.#walPosition = undefined
    await this.#invalidate(name)
  }

  /** With a snapshot, the batch ends exactly at its position. */
  async step(snapshot?: Snapshot): Promise<Batch> {
    try {
      const batch = await this.#step(snapshot)
      this.#races = 0
      return batch
    } catch (error) {
      await this.#source.closeReader()
      if (this.#turn === 'commit') await this.#endInstallation()
      // Its transaction may have the lock that the stream needs.
      else if (this.#installation && codeOf(error) === '55P03') this.#installation.isLastRound = true
      if (error instanceof TableFailure) await this.#fail(error)
      else if (codeOf(error) === '55P03')
        this.#log('Waiting for a transaction that locks a table of the target')
      else if (!isRace(error) || ++this.#races > 10) throw error
      return { rowsCopied: 0, changes: 0, isCurrent: false }
    }
  }

  /**
   * Starts to compare the streamed tables with the source, both at one position of the log. The result says for each
   * whether it is equal. Returns no comparison if the position could not be reached now.
   */
  async verify(): Promise<Batch & { comparison?: Background<Map<string, boolean>> }> {
    if (this.#staged.size > 0) return this.step()
    await using stack = new AsyncDisposableStack()
    const isStreaming = ({ name, isStreamed }: SourceTable): boolean =>
      isStreamed && this.#entry(name)?.shape !== undefined
    const snapshot = stack.use(await this.#source.promptSnapshot(this.#tables.filter(isStreaming)))
    const batch = await this.step(snapshot)
    if (snapshot === undefined || !batch.isCurrent) return batch
    const tables = snapshot.tables.filter(isStreaming)
    const frozen = stack.use(await this.#target.freeze(tables))
    const compare = async (sessions: AsyncDisposable): Promise<Map<string, boolean>> => {
      await using _ = sessions
      const results = new Map<string, boolean>()
      for (const table of tables) {
        const types = this.#entry(table.name)?.types ?? []
        results.set(table.name, await frozen.equals(table, types, snapshot.client))
      }
      return results
    }
    return { ...batch, comparison: new Background(compare(stack.move())) }
  }

  async #step(snapshot: Snapshot | undefined): Promise<Batch> {
    const startMs = Date.now()
    const source = this.#source
    const isCompareDue =
      !this.copying && startMs >= this.#compareAtMs && this.tables.some(({ state }) => state === 'polling')
    const isSaveDue =
      this.#position > lsnNumber(this.#state.lsn) && startMs - this.#savedMs >= idleSaveIntervalMs
    if (!snapshot && !isCompareDue && !isSaveDue && this.#walPosition === (await source.walPosition())) {
      this.#reached(startMs)
      return { rowsCopied: 0, changes: 0, isCurrent: true }
    }
    this.#walPosition = undefined
    this.#turn = 'wait'
    // A copy must not be newer than the end of its batch.
    if (snapshot === undefined) await this.#collectCopies()
    const marker = await mark(source.client)
    const walPosition = await source.walPosition()
    this.#tables = await source.publishedTables(this.#state.tables, ({ id }) => !(id in this.#holders))
    if (JSON.stringify(source.exclusions.all) !== JSON.stringify(this.#state.excluded ?? []))
      await this.#save(undefined, [])
    await this.#followNames()
    const followed = await this.#followShapes()
    const inserted = isCompareDue ? await this.#comparePolled() : 0
    const batch = await this.#write(followed, lsnNumber(snapshot?.lsn ?? marker), startMs, snapshot)
    await this.#continueCopies()
    // Another transaction may have committed between the marker and the reading of the position.
    if (!this.copying && !snapshot && lsnNumber(walPosition) - this.#position <= markerCommitBytesMax)
      this.#walPosition = walPosition
    return { ...batch, changes: batch.changes + inserted }
  }

  #entry(name: string): CopiedTable | undefined {
    return this.#state.tables.find((table) => table.name === name)
  }

  #table(name: string): SourceTable | undefined {
    return this.#tables.find((table) => table.name === name)
  }

  #reached(asOfMs: number): void {
    for (const { name, state } of this.tables) if (state === 'streaming') this.#asOfMs.set(name, asOfMs)
  }

  /** Replaces the entry of a table, in one transaction with `change`. */
  async #save(
    name: string | undefined,
    entries: readonly CopiedTable[],
    change?: (transaction: TargetTransaction) => Promise<void>,
    fields: Pick<ReplicaState, 'renamed' | 'holders'> = {},
  ): Promise<void> {
    await using transaction = await this.#target.begin(change ? this.#tables : [])
    await change?.(transaction)
    const state = {
      ...this.#state,
      excluded: this.#source.exclusions.all,
      ...fields,
      tables: [...this.#state.tables.filter((each) => each.name !== name), ...entries],
    }
    await transaction.commit(state)
    this.#state = state
  }

  /** Records that a table must be copied. */
  async #invalidate(name: string): Promise<void> {
    if (this.#staged.has(name)) await this.#endInstallation()
    await this.#staged.get(name)?.discard()
    this.#staged.delete(name)
    const entry = this.#entry(name)
    if (entry?.shape !== undefined) await this.#save(name, [{ ...entry, shape: undefined }])
  }

  async #fail(failure: TableFailure): Promise<void> {
    const { table: name, remedy, message } = failure
    const count = (this.#failures.get(name) ?? 0) + Number(remedy === 'retry')
    this.#failures.set(name, count)
    await this.#invalidate(name)
    if (remedy !== 'pause' && count < tableFailuresMax)
      return this.#log(`${name}: ${message}; copying it again`)
    this.#paused.set(name, { failure, version: versionOf(this.#table(name)) })
    this.#log(`Warning: the table ${name} is paused until a restart or resync: ${message}`)
  }

  /** Rolls back what it has not committed. The copies stay staged. */
  async #endInstallation(): Promise<void> {
    await using installation = this.#installation
    if (installation === undefined) return
    this.#enter({ name: 'streaming' })
    this.#turn = 'advance'
  }

  async #collectCopies(): Promise<void> {
    const [staging, installation] = [this.#staging, this.#installation]
    if (staging?.isDone === true) {
      this.#enter({ name: 'streaming' })
      for (const each of staging.result() ?? []) {
        if (each instanceof TableFailure) await this.#fail(each)
        else this.#staged.set(each.table.name, each)
      }
    }
    if (installation === undefined) {
      const isBeside = this.#target.isConcurrent && this.tables.some(({ state }) => state === 'streaming')
      this.#turn = isBeside ? 'advance' : 'commit'
    } else if (installation.round.isDone) {
      try {
        installation.round.result()
        this.#turn = installation.isLastRound ? 'commit' : 'advance'
      } catch (error) {
        await this.#endInstallation()
        // This batch must still run, or a reader that blocks the installation would stop every table.
        if (codeOf(error) !== '55P03') throw error
        this.#log('A copy is waiting for a transaction that locks its table in the target')
      }
    }
  }

  async #continueCopies(): Promise<void> {
    const [source, target, copies] = [this.#source, this.#target, [...this.#staged.values()]]
    if (copies.length === 0) {
      const stale = this.#tables.filter(({ name }) => !this.#paused.has(name) && !this.#entry(name)?.shape)
      if (stale.length > 0 && this.#phase.name === 'streaming')
        this.#enter({
          name: 'staging',
          copies: new Background(stageTables(source, target, stale, this.#log)),
        })
    } else if (this.#phase.name === 'streaming') {
      const transaction = await target.begin(this.#tables, true)
      this.#enter({
        name: 'installing',
        installation: new Installation(source, transaction, copies, this.#state.tables),
      })
    } else if (this.#turn === 'advance') await this.#installation?.advance(this.#tables, this.#position)
  }

  /** Renames and drops tables, and records new ones as the replica's before anything touches them. */
  async #followNames(): Promise<void> {
    for (const [name, { version }] of this.#paused)
      if (version !== versionOf(this.#table(name))) await this.resync(name)
    const added = new Map<number | undefined, string>()
    for (const { id, name, problem } of this.#tables.filter((table) => !this.#paused.has(table.name))) {
      const isNew = this.#entry(name) === undefined
      const refusal = problem ?? (isNew ? await this.#nameConflict(name) : undefined)
      if (refusal !== undefined && this.#state.tables.length === 0) throw refusal
      if (refusal !== undefined) await this.#fail(new TableFailure(name, 'pause', refusal))
      else if (isNew) added.set(id, name)
    }
    // The newest first, which may refer to older ones.
    for (const entry of this.#state.tables.toSorted((a, b) => (b.layout?.id ?? 0) - (a.layout?.id ?? 0))) {
      const { name, layout } = entry
      if (this.#table(name) !== undefined || this.#paused.has(name)) continue
      const next = this.#target.isAtomic ? added.get(layout?.id) : undefined
      if (next === undefined || this.#staged.has(name)) await this.#invalidate(name)
      if (next !== undefined) added.delete(layout?.id)
      await (next === undefined ? this.#drop(entry) : this.#rename(entry, next))
      this.#log(
        `${name}: ${next ? `Renamed to ${next}` : 'Dropped, because it is no longer a table of the source'}`,
      )
    }
    const holders = withNewRelations(this.#holders, this.#tables)
    if (added.size > 0 || Object.keys(holders).length > Object.keys(this.#holders).length) {
      const renamed = new Map(this.#state.renamed)
      const entries = Array.from(added.values(), (name) => ({
        name,
        predecessors: [renamed.get(name) ?? []].flat(),
      }))
      await this.#save(undefined, entries, undefined, { holders })
    }
    for (const { name } of this.#tables.filter(({ id, isStreamed }) => added.has(id) && !isStreamed))
      this.#log(
        `${name}: It is copied whenever its checksum changes. A logged table with a primary key or REPLICA IDENTITY FULL can stream`,
      )
  }

  #drop({ name }: CopiedTable): Promise<void> {
    const isExcluded = excludedNames(this.#state.excluded).includes(name)
    return this.#save(
      name,
      [],
      (transaction) => forTable(name, 'pause', transaction.drop(name, isExcluded)),
      { holders: renamedHolder(this.#holders, name, undefined) },
    )
  }

  #rename(entry: CopiedTable, next: string): Promise<void> {
    const { name } = entry
    const renamed = new Map(this.#state.renamed)
    const predecessor = renamed.get(next)
    for (const [former, current] of renamed) if (current === name) renamed.set(former, next)
    renamed.set(name, next).delete(next)
    async function change(transaction: TargetTransaction): Promise<void> {
      await transaction.rename(name, next)
      if (predecessor !== undefined) await transaction.inheritSecurity?.(next, predecessor, 'name')
    }
    return this.#save(
      name,
      [{ ...entry, name: next }],
      (transaction) => forTable(name, 'pause', change(transaction)),
      { renamed: [...renamed], holders: renamedHolder(this.#holders, name, next) },
    )
  }

  async #nameConflict(name: string): Promise<Fault | undefined> {
    const isSame = (other: { name: string }): boolean =>
      this.#target.ignoresCase && other.name !== name && other.name.toLowerCase() === name.toLowerCase()
    const hasTwin = this.#tables.some(isSame)
    if (!hasTwin && (this.#state.tables.some(isSame) || (await this.#target.missing([name])).length > 0))
      return undefined
    return new Fault(
      'table-exists',
      hasTwin
        ? `The name "${name}" differs from another table's only in case`
        : `The target already has a table "${name}" that is not part of this replica`,
      { hint: 'Choose another schema with --into, leave the table out with --exclude, or rename it.' },
    )
  }

  /** Alters the tables that need no new copy, and returns them with the staged ones. */
  async #followShapes(): Promise<Followed[]> {
    const followed = []
    for (const name of this.#staged.keys())
      if (this.#table(name) === undefined || this.#paused.has(name)) await this.#invalidate(name)
    for (const table of this.#tables) {
      const { name, shape } = table
      const copy = this.#staged.get(name)
      const before = copy
        ? { name, shape: copy.table.shape, layout: layoutOf(copy.table) }
        : this.#entry(name)
      if (before?.shape === undefined || (copy && this.#turn === 'wait')) continue
      const layout = await evolve(this.#source.client, before.shape, before.layout, table)
      if (typeof layout === 'string') {
        await this.#fail(new TableFailure(name, 'copy', layout))
        continue
      }
      if (definitionOf(before.layout ?? layout) !== definitionOf(layout)) {
        if (copy !== undefined) {
          // Another copy follows. Only one that needs no catching up is installed meanwhile.
          if (this.#installation || this.#turn !== 'commit') await this.#invalidate(name)
          continue
        }
        if (!this.#target.isAtomic) await this.#invalidate(name)
        const isStale = !table.isStreamed && !keepsChecksum(before.layout ?? layout, layout)
        const entry = { ...before, shape, layout, ...(isStale && { checksum: '' }) }
        await this.#save(name, [entry], async (transaction) => {
          Object.assign(entry, {
            types: await forTable(name, 'retry', transaction.alter(table, before, layout)),
          })
        })
        this.#log(`${name}: Altered its columns`)
      }
      followed.push({ table, layout, from: copy?.lsn ?? this.#position })
    }
    return followed.filter(({ table }) => this.#turn === 'commit' || !this.#staged.has(table.name))
  }

  /** Returns the number of inserted rows. */
  async #comparePolled(): Promise<number> {
    const startMs = Date.now()
    let count = 0
    for (const table of this.#tables) {
      const { name } = table
      const entry = this.#entry(name)
      if (entry?.shape === undefined || table.isStreamed || !isSoleHolder(this.#holders, table)) continue
      const found = await insertedSince(this.#source.client, table, entry)
      if (found === undefined || (found.rows.length > 0 && !this.#target.isAtomic))
        await this.#invalidate(name)
      if (found === undefined) continue
      const changes = { isTruncated: false, deletes: [], upserts: found.rows }
      if (found.rows.length > 0)
        await this.#save(name, [{ ...entry, ...found.scan }], (transaction) =>
          forTable(name, 'retry', transaction.apply(table, entry.types ?? [], changes)),
        )
      count += found.rows.length
      this.#asOfMs.set(name, startMs)
    }
    this.#compareAtMs = Date.now() + Math.max(comparisonIntervalMsMin, 10 * (Date.now() - startMs))
    return count
  }

  /** Secures the tables that take rows of others, in the transaction that writes those rows. Returns the new holders. */
  async #inheritSecurity(
    written: readonly { table: SourceTable }[],
    open: () => Promise<TargetTransaction>,
  ): Promise<RowHolders> {
    let holders = this.#holders
    for (const { table } of written) {
      if (isSoleHolder(holders, table)) continue
      const transaction = await open()
      for (const former of formerHolders(holders, table))
        if (transaction.inheritSecurity !== undefined)
          await forTable(table.name, 'pause', transaction.inheritSecurity(table.name, former, 'rows'))
      holders = heldBy(holders, table)
    }
    return holders
  }

  /** Installs the copies, and applies the transactions that committed before `until`. */
  async #write(
    followed: readonly Followed[],
    until: bigint,
    startMs: number,
    snapshot?: Snapshot,
  ): Promise<Batch> {
    await using stack = new AsyncDisposableStack()
    const installation = this.#turn === 'commit' ? this.#installation : undefined
    let opened = await installation?.finish(this.#tables, this.#position)
    const open = async (): Promise<TargetTransaction> =>
      (opened ??= stack.use(await this.#target.begin(this.#tables)))
    const entries = new Map(this.#state.tables.map((table) => [table.name, table]))
    const copies = this.#turn === 'commit' ? [...this.#staged.values()] : []
    if (copies.length > 0 && !installation) await installCopies(await open(), copies, this.#state.tables)
    for (const { table, types, scan } of copies)
      entries.set(table.name, { name: table.name, types, ...scan, layout: layoutOf(table) })
    for (const {
      table: { name, shape },
      layout,
    } of followed) {
      const entry = entries.get(name)
      if (entry?.shape !== undefined || this.#staged.has(name))
        entries.set(name, { ...entry, name, shape, layout })
    }

    const holders = await this.#inheritSecurity([...copies, ...followed], open)

    // A table is usually older than those that refer to it.
    const streamed = followed
      .filter(({ table }) => table.isStreamed)
      .toSorted((a, b) => a.table.id - b.table.id)
    const from = (installation ? [] : streamed).reduce(
      (lowest, each) => (each.from < lowest ? each.from : lowest),
      this.#position,
    )
    if (from < this.#position) await this.#source.closeReader()
    const reader = await this.#source.reader(lsnText(from))
    const buffer = new ChangeBuffer(reader, streamed)
    const isEnough = (): boolean => buffer.wasFull && snapshot === undefined && !copies.some(({ lsn }) => lsn)
    for await (const [table, changes] of buffer.read((snapshot ?? this.#source).client, until, isEnough)) {
      const { name } = table
      if (changes === 'altered') throw alteredFailure(name)
      // Without a key or a transaction, changes that are repeated after a crash would add their rows twice.
      if (!this.#target.isAtomic && table.key.length === 0 && !this.#staged.has(name))
        await this.#invalidate(name)
      await forTable(name, 'retry', (await open()).apply(table, entries.get(name)?.types ?? [], changes))
    }

    const end = buffer.next?.commitLsn ?? until
    const state = { ...this.#state, lsn: lsnText(end), holders, tables: [...entries.values()] }
    const isChanged =
      opened !== undefined || JSON.stringify(state.tables) !== JSON.stringify(this.#state.tables)
    if (isChanged || Date.now() - this.#savedMs >= idleSaveIntervalMs) {
      await (await open()).commit(state)
      this.#state = state
      this.#savedMs = Date.now()
      if (!this.#staging && this.#staged.size === copies.length) reader.confirm(state.lsn)
    }
    this.#position = end
    if (installation) await this.#endInstallation()
    if (copies.length > 0) this.#staged.clear()
    for (const copy of copies) {
      await copy.discard()
      this.#failures.delete(copy.table.name)
      this.#asOfMs.set(copy.table.name, startMs)
    }
    this.#reached(buffer.next?.commitMs ?? startMs)
    const rowsCopied = copies.reduce((sum, { rows }) => sum + rows, 0)
    return { rowsCopied, changes: buffer.count + (installation?.changes ?? 0), isCurrent: end === until }
  }
}
